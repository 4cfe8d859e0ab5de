package io.lumeo.audit;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// An append-only file with each audit record's number and hash, one per line. It can lie on other
/// storage, or be made append-only.
final class AuditAnchor {
  private static final Pattern LINE = Pattern.compile("([0-9]{1,18}) ([0-9a-f]{64})");

  private final Path file;

  AuditAnchor(Path file) {
    this.file = file;
  }

  /// Appends a line durably, first ending a partial line left by a crash.
  void add(long sequence, String hash) throws IOException {
    try (var channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      var size = channel.size();
      var last = ByteBuffer.allocate(1);
      var isTorn = size > 0 && channel.read(last, size - 1) == 1 && last.get(0) != '\n';
      var line =
          ByteBuffer.wrap(
              "%s%d %s\n"
                  .formatted(isTorn ? "\n" : "", sequence, hash)
                  .getBytes(StandardCharsets.US_ASCII));
      channel.position(size);
      while (line.hasRemaining()) {
        channel.write(line);
      }
      channel.force(true);
    }
  }

  /// The anchored hashes by number. Partial lines are skipped: they were never acknowledged.
  Map<Long, String> read() throws IOException {
    var hashes = new TreeMap<Long, String>();
    if (Files.exists(file)) {
      try (var lines = Files.lines(file, StandardCharsets.ISO_8859_1)) {
        lines.forEach(line -> {
          var parts = LINE.matcher(line);
          if (parts.matches()) {
            hashes.put(Long.parseLong(parts.group(1)), parts.group(2));
          }
        });
      }
    }
    return hashes;
  }
}
