package io.lumeo.copies.backup;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.content.VolumeRange;
import java.util.List;

/// The result of a scrub. Shared data counts once in the sizes.
///
/// @param pool its name
/// @param repairable whether the pool can be repaired in place
/// @param snapshots the number of snapshots that were compared with their backups
/// @param coveredBytes the pool's data that was checked, against its own checksums or a backup
/// @param uncoveredBytes the rest of its data, which has no checksum and was only read
/// @param unlistedBytes further damage, which is listed once some of `affected` is repaired or
///   accepted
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
    long unlistedBytes,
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
    return unlistedBytes > 0
        || (mode != ScrubMode.ACCEPT
            && affected.stream().anyMatch(volume -> !volume.damaged().isEmpty()));
  }

  /// Summarizes the result in one line.
  public String summary() {
    return "verified %s%s; %s"
        .formatted(
            HumanFormat.bytes(coveredBytes),
            uncoveredBytes == 0
                ? ""
                : ", but not %s that had no checksums".formatted(HumanFormat.bytes(uncoveredBytes)),
            outcome());
  }

  /// Says whether the repair of a damaged pool has succeeded, and what it did.
  public String describeRepair() {
    return "%s on %s %s; %s"
        .formatted(
            pool, system, hasDamage() ? "is still damaged" : "is no longer damaged", outcome());
  }

  /// Says what was found and repaired.
  public String outcome() {
    return unlistedBytes == 0
        ? listedOutcome()
        : "%s; another %s is damaged, so scrub again when these are repaired or accepted"
            .formatted(listedOutcome(), HumanFormat.bytes(unlistedBytes));
  }

  private String listedOutcome() {
    long damaged = affected.stream().filter(volume -> !volume.damaged().isEmpty()).count();
    return affected.isEmpty() && unlistedBytes == 0
        ? cleanResult()
        : "volumes and snapshots: %d %s, %d repaired"
            .formatted(
                damaged,
                mode == ScrubMode.ACCEPT ? "accepted" : "damaged",
                affected.size() - damaged);
  }

  private String cleanResult() {
    if (uncoveredBytes == 0) {
      return "no damage found";
    }
    return coveredBytes == 0
        ? "all of it is readable"
        : "the verified part is intact, and the rest is readable";
  }
}
