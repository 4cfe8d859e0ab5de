package io.lumeo.agent.runs;

import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// A file of checksums, as `sha256sum` writes it.
final class ChecksumManifest {
  /// A checksum, a space, a space or asterisk, and a path; a leading backslash marks an escaped
  /// path.
  private static final Pattern LINE = Pattern.compile("(\\\\?)([0-9a-fA-F]{64}) [ *](.+)");

  private ChecksumManifest() {}

  /// Parses the checksums by path.
  ///
  /// @throws IllegalArgumentException if a line is malformed or the manifest is empty
  static Map<String, String> read(String text) {
    var checksums = new TreeMap<String, String>();
    var number = 0;
    for (var line : text.lines().toList()) {
      number++;
      if (line.isBlank()) {
        continue;
      }
      var parts = LINE.matcher(line);
      if (!parts.matches()) {
        throw new IllegalArgumentException("line %d is not in sha256sum format".formatted(number));
      }
      var path = parts.group(1).isEmpty() ? parts.group(3) : unescaped(parts.group(3));
      checksums.put(path, parts.group(2));
    }
    if (checksums.isEmpty()) {
      throw new IllegalArgumentException("it lists no files");
    }
    return checksums;
  }

  private static String unescaped(String path) {
    return path.replace("\\n", "\n").replace("\\\\", "\\");
  }
}
