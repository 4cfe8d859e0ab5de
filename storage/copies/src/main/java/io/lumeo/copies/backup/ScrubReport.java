package io.lumeo.copies.backup;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.content.VolumeRange;
import java.util.List;

/// The result of comparing a pool with the checksums in its backups. Shared data counts once in the
/// sizes.
///
/// @param pool its name
/// @param repairable whether the pool can be repaired in place
/// @param snapshots the number of snapshots that were compared
/// @param coveredBytes the pool's data that was compared
/// @param uncoveredBytes the rest of its data, which has no checksum and was only read
/// @param affected the volumes and snapshots that have or had damage
/// @param damagedBackups the backups that were made from damaged data
/// @param modified the snapshots that differ from their backups where they may have been written
/// @param errors why a repository, backup or volume could not be used
public record ScrubReport(
    String system,
    String pool,
    ScrubMode mode,
    boolean repairable,
    int snapshots,
    long coveredBytes,
    long uncoveredBytes,
    List<AffectedVolume> affected,
    List<String> damagedBackups,
    List<String> modified,
    List<String> errors) {
  /// A volume or snapshot with damage.
  ///
  /// @param damaged the ranges that are still damaged
  /// @param repaired the ranges that no longer are
  public record AffectedVolume(
      String uuid,
      String name,
      boolean snapshot,
      List<VolumeRange> damaged,
      List<VolumeRange> repaired) {}

  /// Whether damage remains that has not been accepted.
  public boolean hasDamage() {
    return mode != ScrubMode.ACCEPT
        && affected.stream().anyMatch(volume -> !volume.damaged().isEmpty());
  }

  /// Summarizes the result in one line.
  public String summary() {
    long damaged = affected.stream().filter(volume -> !volume.damaged().isEmpty()).count();
    return "compared %s in %s, %s not covered and only read; %s"
        .formatted(
            HumanFormat.bytes(coveredBytes),
            HumanFormat.count(snapshots, "snapshot"),
            HumanFormat.bytes(uncoveredBytes),
            affected.isEmpty()
                ? "no damage found"
                : "volumes and snapshots: %d %s, %d repaired"
                    .formatted(
                        damaged,
                        mode == ScrubMode.ACCEPT ? "accepted" : "damaged",
                        affected.size() - damaged));
  }
}
