package io.lumeo.cluster.backup;

import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.ResolverStyle;
import java.util.Locale;
import java.util.regex.Pattern;

/// The kind of a cluster backup. Backup names contain the UTC time.
public enum ClusterBackupKind {
  METADATA("metadata_backup_", ".tar.gz"),
  DATA("data_backup_", "");

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd_HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final String prefix;
  private final String suffix;

  ClusterBackupKind(String prefix, String suffix) {
    this.prefix = prefix;
    this.suffix = suffix;
  }

  /// The kind of the backup with a valid name.
  static ClusterBackupKind of(String name) {
    return DATA.isName(name) ? DATA : METADATA;
  }

  String prefix() {
    return prefix;
  }

  String nameAt(Instant time) {
    return prefix + TIME.format(time) + suffix;
  }

  boolean isName(String name) {
    return name.matches(prefix + "\\d{8}_\\d{6}" + Pattern.quote(suffix));
  }

  /// Returns the name for this time, advancing by seconds until it is unused.
  String nextName(ClusterBackupStore store, Instant time) throws IOException {
    var taken = store.names(this);
    var free = time;
    while (taken.contains(nameAt(free))) {
      free = free.plusSeconds(1);
    }
    return nameAt(free);
  }

  /// The time in a name, by the clock of the backup's writer.
  Instant timeOf(String name) {
    return TIME.withResolverStyle(ResolverStyle.LENIENT)
        .parse(name.substring(prefix.length(), name.length() - suffix.length()), Instant::from);
  }
}
