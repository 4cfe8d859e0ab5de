package io.lumeo.audit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// One file of the audit log.
///
/// @param first the number of its first record as its name says it; empty for the current file
record AuditSegment(Path file, Optional<Long> first) {

  /// Lists the existing segments, oldest first.
  static List<AuditSegment> all(Path current) throws IOException {
    var segments = new ArrayList<AuditSegment>();
    var directory = current.toAbsolutePath().getParent();
    if (directory != null && Files.isDirectory(directory)) {
      try (var files = Files.list(directory)) {
        files.forEach(file ->
            first(current, file)
                .ifPresent(first -> segments.add(new AuditSegment(file, Optional.of(first)))));
      }
    }
    segments.sort(Comparator.comparing(segment -> segment.first().orElse(0L)));
    if (Files.exists(current)) {
      segments.add(new AuditSegment(current, Optional.empty()));
    }
    return segments;
  }

  /// Returns the name of the current file after rotation.
  static Path rotatedPath(Path current, long first) {
    return current.resolveSibling("%s.%012d%s".formatted(stem(current), first, extension(current)));
  }

  private static Optional<Long> first(Path current, Path file) {
    var full = Pattern.quote(stem(current)) + "\\.([0-9]{12})" + Pattern.quote(extension(current));
    var name = Pattern.compile(full).matcher(String.valueOf(file.getFileName()));
    return name.matches() ? Optional.of(Long.parseLong(name.group(1))) : Optional.empty();
  }

  private static String stem(Path file) {
    var name = String.valueOf(file.getFileName());
    var dot = name.lastIndexOf('.');
    return dot < 0 ? name : name.substring(0, dot);
  }

  private static String extension(Path file) {
    return String.valueOf(file.getFileName()).substring(stem(file).length());
  }
}
