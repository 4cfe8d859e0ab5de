package io.lumeo.copies.buckets;

import io.lumeo.common.Sha256;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// The index of one directory in a [DirectoryBackupRepository]: the pieces of each file, stored as
/// text.
///
/// @param files by relative path
public record DirectoryBackupIndex(SortedMap<String, List<FilePiece>> files) {
  /// The size of every piece except the last of a file.
  public static final int PIECE_BYTES = 8 << 20;

  /// Bounds the memory of an index. It covers about 20 TiB of full pieces.
  static final int MAX_BYTES = 256 << 20;

  private static final String HEADER = "lumeo directory 1\n";
  private static final int CHECKSUM_LINE_LENGTH = 65;
  private static final Pattern FILE = Pattern.compile("file (\\p{Graph}{1,200})");
  private static final Pattern PIECE = Pattern.compile("([0-9a-f]{64}) ([1-9]\\d{0,6})");

  /// Consecutive bytes of a file.
  ///
  /// @param checksum their SHA-256, in hexadecimal
  public record FilePiece(String checksum, int sizeBytes) {}

  byte[] encode() {
    var text = new StringBuilder(HEADER);
    files.forEach((path, pieces) -> {
      text.append("file ").append(path).append('\n');
      pieces.forEach(
          it -> text.append(it.checksum()).append(' ').append(it.sizeBytes()).append('\n'));
    });
    return (text + Sha256.hex(text.toString()) + "\n").getBytes(StandardCharsets.US_ASCII);
  }

  /// Empty if the index is malformed or fails its checksum.
  static Optional<DirectoryBackupIndex> decode(byte[] bytes) {
    var text = new String(bytes, StandardCharsets.US_ASCII);
    var body = text.substring(0, Math.max(0, text.length() - CHECKSUM_LINE_LENGTH));
    if (!body.startsWith(HEADER) || !text.endsWith(Sha256.hex(body) + "\n")) {
      return Optional.empty();
    }
    var files = new TreeMap<String, List<FilePiece>>();
    List<FilePiece> pieces = null;
    for (var lines = body.lines().skip(1).iterator(); lines.hasNext(); ) {
      var line = lines.next();
      var file = FILE.matcher(line);
      var piece = PIECE.matcher(line);
      if (file.matches()) {
        pieces = new ArrayList<>();
        files.put(file.group(1), pieces);
      } else if (pieces != null && piece.matches()) {
        pieces.add(new FilePiece(piece.group(1), Integer.parseInt(piece.group(2))));
      } else {
        return Optional.empty();
      }
    }
    return Optional.of(new DirectoryBackupIndex(files));
  }
}
