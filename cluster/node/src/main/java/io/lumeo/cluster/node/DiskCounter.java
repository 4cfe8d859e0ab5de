package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.store.LoggedStore;
import io.lumeo.problem.RemedyAction;
import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Tells a disk that was put back from a copy, by a number that it, the data directory and [the
/// masters][RevertCheck] keep.
///
/// The disk's is durable before the others are written, so no crash and no full disk leaves it
/// behind. A file that is missing or fails its checksum proves nothing. For one thread at a time.
final class DiskCounter implements Closeable {
  private static final System.Logger LOG = System.getLogger(DiskCounter.class.getName());

  private static final String ON_DISK = "store.counter";

  /// Goes on with the disk's id, for names and directories may be swapped in the configuration.
  private static final String IN_DATA_DIRECTORY = "disk-counter.";

  /// A count for the masters is so far ahead that the starts and flushes of a copy, which has not
  /// asked them yet, never reach it.
  private static final long STEP_FOR_MASTERS = 1 << 24;

  private record Count(long id, long value) {
    private static final int CHECKED_BYTES = 2 * Long.BYTES;
    private static final int BYTES = CHECKED_BYTES + Integer.BYTES;

    static Optional<Count> read(Path file) throws IOException {
      if (!Files.isRegularFile(file) || Files.size(file) < BYTES) {
        return Optional.empty();
      }
      try (var in = Files.newInputStream(file)) {
        var bytes = ByteBuffer.wrap(in.readNBytes(BYTES));
        var count = new Count(bytes.getLong(), bytes.getLong());
        return bytes.getInt() == checksum(bytes) ? Optional.of(count) : Optional.empty();
      }
    }

    /// In place, which needs no new room.
    void write(RandomAccessFile file) throws IOException {
      var bytes = ByteBuffer.allocate(BYTES);
      bytes.putLong(id).putLong(value);
      file.seek(0);
      bytes.putInt(checksum(bytes));
      file.write(bytes.array());
      file.getFD().sync();
    }

    private static int checksum(ByteBuffer bytes) {
      var crc = new CRC32C();
      crc.update(bytes.slice(0, CHECKED_BYTES));
      return (int) crc.getValue();
    }
  }

  private final Path directory;
  private final Path witness;
  private Count count;
  private final boolean isNew;
  private long durable;

  /// The highest count that the masters can have from this disk, unless it was put back.
  private long told;

  private boolean putBack;
  private boolean failing;

  /// Stays open: if the disk is unmounted, its mount point must not be counted on in its place.
  private @Nullable RandomAccessFile onDisk;

  private DiskCounter(Path directory, Path witness, Count count) {
    this.directory = directory;
    this.witness = witness;
    this.count = count;
    isNew = count.value() == 0;
    durable = count.value();
    told = count.value();
  }

  /// Reads the counter of a disk whose store is not open.
  ///
  /// @throws StorageException.Damaged if the store is behind. Whether it may be given up depends on
  ///   what the other datanodes hold, which may all have been put back too; so nothing is changed
  static DiskCounter check(Path dataDirectory, Path directory) throws IOException {
    if (isBehind(dataDirectory, directory)) {
      if (LoggedStore.exists(directory)) {
        throw new StorageException.Damaged(
            "%s was put back to an earlier time, and may have old bytes".formatted(directory),
            RemedyAction.RESOLVE_DISKS
                .of()
                .withInstruction(
                    "stop the datanode, and run '{command}' with --set-aside if other datanodes have its data, else with --accept"));
      }
      catchUp(dataDirectory, directory);
    }
    var own =
        Count.read(directory.resolve(ON_DISK))
            .orElseGet(() -> new Count(new SecureRandom().nextLong(Long.MAX_VALUE), 0));
    return new DiskCounter(directory, witness(dataDirectory, own), own);
  }

  /// Whether the data directory knows a later count of a disk that is not open.
  static boolean isBehind(Path dataDirectory, Path directory) throws IOException {
    return later(dataDirectory, directory).isPresent();
  }

  /// Makes a disk that is not open count as current, whatever it holds.
  static void catchUp(Path dataDirectory, Path directory) throws IOException {
    var later = later(dataDirectory, directory);
    if (later.isPresent()) {
      try (var file = open(directory.resolve(ON_DISK))) {
        later.get().write(file);
      }
    }
  }

  private static Optional<Count> later(Path dataDirectory, Path directory) throws IOException {
    var own = Count.read(directory.resolve(ON_DISK)).orElse(null);
    return own == null
        ? Optional.empty()
        : Count.read(witness(dataDirectory, own)).filter(known -> known.value() > own.value());
  }

  private static Path witness(Path dataDirectory, Count of) {
    return dataDirectory.resolve(IN_DATA_DIRECTORY + of.id());
  }

  /// Makes a disk that is not open [new][#isNew]. Only for one that no master has heard of.
  static void forget(Path directory) throws IOException {
    Files.delete(directory.resolve(ON_DISK));
  }

  long id() {
    return count.id();
  }

  /// Whether it had no count when it was read, so that nobody can know a later one.
  boolean isNew() {
    return isNew;
  }

  /// Compares the disk with what the masters know. If it is behind, the next [#check] refuses it.
  ///
  /// @param changed whether copies may have grown old since the last call
  /// @return the count that the masters are to keep; empty if the disk was put back
  OptionalLong compare(long known, boolean changed) throws IOException {
    if (known > told) {
      putBack = true;
      try (var file = open(witness)) {
        new Count(count.id(), Math.max(known, count.value() + 1)).write(file);
      }
      return OptionalLong.empty();
    }
    if (changed || failing) {
      raise(STEP_FOR_MASTERS);
    }
    told = durable;
    return OptionalLong.of(told);
  }

  /// Makes every copy that was taken until now an old one. A failure is only logged, for a file
  /// system that is full must still give its replicas.
  void raise() {
    raise(1);
  }

  private void raise(long step) {
    if (putBack) {
      return;
    }
    count = new Count(count.id(), count.value() + step);
    try {
      if (onDisk == null) {
        onDisk = open(directory.resolve(ON_DISK));
      }
      count.write(onDisk);
      durable = count.value();
      try (var file = open(witness)) {
        count.write(file);
      }
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        LOG.log(
            Level.WARNING, "a copy of {0} that is put back may go unnoticed: {1}", directory, e);
      }
      failing = true;
    }
  }

  private static RandomAccessFile open(Path file) throws IOException {
    return new RandomAccessFile(file.toFile(), "rw");
  }

  @Override
  public void close() throws IOException {
    if (onDisk != null) {
      onDisk.close();
    }
  }
}
