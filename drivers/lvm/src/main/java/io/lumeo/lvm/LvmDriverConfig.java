package io.lumeo.lvm;

import io.lumeo.helper.CommandAllowlist;
import java.nio.file.Path;

/// Per-host settings of the LVM driver.
///
/// @param reservePercent the share of a volume group that only pool metadata may grow into; 0 to 50
/// @param backupDirectory the host directory for volume group metadata backups
/// @param backupsKept the minimum number of backups kept per volume group
/// @param backupDays the minimum retention of every backup, in days
/// @param runtimeDirectory the host directory for inspection mounts; cleared on reboot
public record LvmDriverConfig(
    int reservePercent,
    Path backupDirectory,
    int backupsKept,
    int backupDays,
    Path runtimeDirectory) {

  /// Validates the settings.
  ///
  /// @throws IllegalArgumentException if a number is out of range or a path is relative
  public LvmDriverConfig {
    if (reservePercent < 0 || reservePercent > 50 || backupsKept < 1 || backupDays < 0) {
      throw new IllegalArgumentException(
          ("invalid LVM driver settings: one of reserved space (%d %%), backups to keep"
                  + " (%d) or days to keep them (%d) is out of range")
              .formatted(reservePercent, backupsKept, backupDays));
    }
    if (!backupDirectory.isAbsolute() || !runtimeDirectory.isAbsolute()) {
      throw new IllegalArgumentException(
          "the paths %s and %s must be absolute".formatted(backupDirectory, runtimeDirectory));
    }
  }

  /// A reserve of 5 %, and 50 backups plus all of the last 30 days, kept in the default state
  /// directory.
  public static LvmDriverConfig defaults() {
    return forStateDirectory(Path.of("/var/lib/lumeo"));
  }

  /// The defaults for a host that uses the helper: root writes only where no other user can plant a
  /// symlink.
  public static LvmDriverConfig forHelper() {
    return new LvmDriverConfig(
        5,
        Path.of(CommandAllowlist.BACKUP_DIRECTORY),
        50,
        30,
        Path.of(CommandAllowlist.INSPECTION_DIRECTORY));
  }

  /// The defaults, with backups stored in the given state directory.
  public static LvmDriverConfig forStateDirectory(Path state) {
    return new LvmDriverConfig(5, state.resolve("vgcfg"), 50, 30, Path.of("/run/lumeo/inspect"));
  }
}
