package io.lumeo.lvm;

import io.lumeo.commands.helper.Allowlist;
import java.nio.file.Path;

/// Per-host settings of the LVM driver.
///
/// @param reservePercent the share of a group that is kept free for the growth of pools' metadata;
///   0 to 50. Nothing but a pool's metadata is extended into it
/// @param backupDirectory where backups of the groups' metadata are kept, on the host itself
/// @param backupsKept how many backups of each group are kept at least
/// @param backupDays for how many days every backup is kept
/// @param runtimeDirectory where an inspection mounts, on the host itself; gone after a restart
public record DriverRules(
    int reservePercent,
    Path backupDirectory,
    int backupsKept,
    int backupDays,
    Path runtimeDirectory) {

  /// Checks what it is given.
  public DriverRules {
    if (reservePercent < 0 || reservePercent > 50 || backupsKept < 1 || backupDays < 0) {
      throw new IllegalArgumentException(
          "reserve %d %%, %d backups, %d days".formatted(reservePercent, backupsKept, backupDays));
    }
    if (!backupDirectory.isAbsolute() || !runtimeDirectory.isAbsolute()) {
      throw new IllegalArgumentException(
          "%s and %s must be absolute".formatted(backupDirectory, runtimeDirectory));
    }
  }

  /// A reserve of 5 %, and 50 backups plus all of the last 30 days, kept in the default state
  /// directory.
  public static DriverRules defaults() {
    return keepingStateIn(Path.of("/var/lib/lumeo"));
  }

  /// The defaults for a host that uses the helper: root writes only where no other user can plant a
  /// symlink.
  public static DriverRules throughHelper() {
    return new DriverRules(5, Path.of(Allowlist.BACKUPS), 50, 30, Path.of(Allowlist.INSPECTIONS));
  }

  /// The same, with the backups in a host's state directory.
  public static DriverRules keepingStateIn(Path state) {
    return new DriverRules(5, state.resolve("vgcfg"), 50, 30, Path.of("/run/lumeo/inspect"));
  }
}
