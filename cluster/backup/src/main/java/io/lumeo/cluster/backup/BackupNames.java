package io.lumeo.cluster.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/// The names of the backups of one kind in a folder. They have the time in UTC, so they ascend.
record BackupNames(Path folder, String prefix, String suffix) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd_HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

  static BackupNames ofMetadata(Path folder) {
    return new BackupNames(folder, "metadata_backup_", ".tar.gz");
  }

  static BackupNames ofData(Path folder) {
    return new BackupNames(folder, "data_backup_", "");
  }

  /// That of this time, or of the first later second that is free.
  Path next(Instant time) {
    var path = folder.resolve(prefix + TIME.format(time) + suffix);
    return Files.exists(path) ? next(time.plusSeconds(1)) : path;
  }

  /// The finished ones, the latest first.
  List<Path> latestFirst() throws IOException {
    var name = Pattern.compile(prefix + "\\d{8}_\\d{6}" + Pattern.quote(suffix));
    try (var all = Files.list(folder)) {
      return all.filter(path -> name.matcher(String.valueOf(path.getFileName())).matches())
          .sorted(Comparator.reverseOrder())
          .toList();
    }
  }
}
