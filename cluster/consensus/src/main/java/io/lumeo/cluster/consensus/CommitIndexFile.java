package io.lumeo.cluster.consensus;

import io.lumeo.common.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32C;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/// Records the last command that a master knows to be committed, for a restart or an export without
/// a quorum, and for the [RaftLogGapDetector]. Raft's safety does not depend on it. Thread-safe.
///
/// It is written before the command is acknowledged, but flushed in the background. It is therefore
/// exact after a crash of the process, and may be too low after a power failure. Ratis would
/// instead replicate and flush a second entry for each command.
final class CommitIndexFile implements Closeable {
  static final String NAME = "commit-index";

  /// The term, the index, and their CRC32C.
  private static final int SIZE_BYTES = 2 * Long.BYTES + Integer.BYTES;

  private final Path path;
  private final AtomicBoolean isDirty = new AtomicBoolean();

  /// Not a channel, which an interrupt would close. Opened once Ratis has created the directory.
  private @Nullable RandomAccessFile file;

  private Optional<TermIndex> last;
  private boolean isClosed;

  CommitIndexFile(Path group) throws IOException {
    path = group.resolve(NAME);
    last = read(group);
  }

  /// Returns nothing if the file is missing or torn.
  static Optional<TermIndex> read(Path group) throws IOException {
    var path = group.resolve(NAME);
    if (Files.notExists(path) || Files.size(path) != SIZE_BYTES) {
      return Optional.empty();
    }
    var bytes = Files.readAllBytes(path);
    var fields = ByteBuffer.wrap(bytes);
    return Optional.of(TermIndex.valueOf(fields.getLong(), fields.getLong()))
        .filter(entry -> Arrays.equals(encode(entry), bytes));
  }

  synchronized Optional<TermIndex> last() {
    return last;
  }

  /// Ignores the entries that a restart replays.
  synchronized void advance(TermIndex committed) throws IOException {
    if (isClosed || last.filter(known -> known.compareTo(committed) >= 0).isPresent()) {
      return;
    }
    try {
      if (file == null) {
        file = new RandomAccessFile(path.toFile(), "rw");
        file.setLength(SIZE_BYTES);
      }
      file.seek(0);
      file.write(encode(committed));
    } catch (IOException e) {
      throw new IOException(
          "cannot write the Raft log's commit index to %s: %s".formatted(path, e.getMessage()), e);
    }
    last = Optional.of(committed);
    isDirty.set(true);
  }

  /// Does not delay [#advance].
  void flush() throws IOException {
    if (isDirty.getAndSet(false)) {
      DurableFiles.sync(path);
    }
  }

  @Override
  public synchronized void close() throws IOException {
    isClosed = true;
    if (file != null) {
      try (var open = file) {
        file = null;
        open.getFD().sync();
      }
    }
  }

  private static byte[] encode(TermIndex entry) {
    var bytes = ByteBuffer.allocate(SIZE_BYTES).putLong(entry.getTerm()).putLong(entry.getIndex());
    var crc = new CRC32C();
    crc.update(bytes.array(), 0, bytes.position());
    return bytes.putInt((int) crc.getValue()).array();
  }
}
