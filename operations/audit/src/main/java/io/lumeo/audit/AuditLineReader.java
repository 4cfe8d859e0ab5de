package io.lumeo.audit;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// A buffered reader of a file's lines as bytes. A line longer than any we write is cut at that
/// length.
final class AuditLineReader implements AutoCloseable {
  private static final int BLOCK_BYTES = 64 << 10;

  private final InputStream in;
  private final byte[] block = new byte[BLOCK_BYTES];
  private long offset;

  /// The unread range of the block.
  private int next;

  private int end;

  /// A line without its terminator.
  ///
  /// @param terminated whether it ends with a newline
  /// @param offset its byte offset in the file
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Line(byte[] bytes, boolean terminated, long offset) {
    /// Its chain fields, if it is a complete record.
    Optional<AuditLineCodec.ChainLink> link() {
      return terminated ? AuditLineCodec.link(bytes) : Optional.empty();
    }

    String text() {
      return new String(bytes, StandardCharsets.UTF_8);
    }
  }

  /// Reads from the beginning.
  AuditLineReader(Path file) throws IOException {
    this(file, 0);
  }

  /// Reads from an offset; inside a line, the first result is that line's rest.
  AuditLineReader(Path file, long from) throws IOException {
    in = Channels.newInputStream(FileChannel.open(file).position(from));
    offset = from;
  }

  /// The offset of the last record with at most this number; 0 if not found. Searches from the end,
  /// where the wanted records are, and reads at most twice what follows plus a block.
  static long lastUpTo(Path file, long sequence) throws IOException {
    var size = Files.size(file);
    for (long back = BLOCK_BYTES; back < size; back *= 2) {
      try (var lines = new AuditLineReader(file, size - back)) {
        lines.next(); // it may have begun before
        var line = lines.next();
        var link = line.link();
        if (link.isPresent() && link.get().sequence() <= sequence) {
          return line.offset();
        }
      }
    }
    return 0;
  }

  /// Reads the next line; an empty, unterminated line marks the end of the file.
  Line next() throws IOException {
    var bytes = new ByteArrayOutputStream();
    var begin = offset;
    while (bytes.size() <= AuditLineCodec.MAX_BYTES && hasMore()) {
      var limit = Math.min(end, next + AuditLineCodec.MAX_BYTES + 1 - bytes.size());
      var upTo = next;
      while (upTo < limit && block[upTo] != '\n') {
        upTo++;
      }
      bytes.write(block, next, upTo - next);
      offset += upTo - next;
      next = upTo;
      if (upTo < limit) {
        next++;
        offset++;
        return new Line(bytes.toByteArray(), true, begin);
      }
    }
    return new Line(bytes.toByteArray(), false, begin);
  }

  private boolean hasMore() throws IOException {
    if (next == end) {
      next = 0;
      end = Math.max(0, in.read(block));
    }
    return next < end;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
