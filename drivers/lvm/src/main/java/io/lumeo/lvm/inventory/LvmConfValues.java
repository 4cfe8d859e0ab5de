package io.lumeo.lvm.inventory;

import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.VolumeGroupRow;
import java.util.Map;

/// The host's LVM configuration, from `lvmconfig`.
///
/// @param thinPools auto-extension of thin pools without a profile
/// @param snapshots auto-extension of classic snapshots
/// @param monitoring whether activated volumes are registered with dmeventd
/// @param monitorAlive whether dmeventd is running
/// @param profiles the thin pool settings of the profiles in use
/// @param profileDirectory the directory of profiles
/// @param systemId the host's system id, or empty
public record LvmConfValues(
    AutoExtendSettings thinPools,
    AutoExtendSettings snapshots,
    boolean monitoring,
    boolean monitorAlive,
    Map<String, AutoExtendSettings> profiles,
    String profileDirectory,
    String systemId) {

  public LvmConfValues {
    profiles = Map.copyOf(profiles);
  }

  /// LVM's autoextend threshold and step.
  ///
  /// @param thresholdPercent the usage that triggers an extension; 100 disables it
  /// @param stepPercent the increment, relative to the current size
  public record AutoExtendSettings(int thresholdPercent, int stepPercent) {

    /// LVM's own defaults: off.
    public static final AutoExtendSettings OFF = new AutoExtendSettings(100, 20);

    public boolean isEnabled() {
      return thresholdPercent < 100;
    }
  }

  /// Returns the effective settings of a thin pool: from its profile, else its volume group's, else
  /// the host's.
  public AutoExtendSettings ruleFor(LogicalVolumeRow pool, VolumeGroupRow group) {
    var profile = pool.profile().isEmpty() ? group.profile() : pool.profile();
    return profiles.getOrDefault(profile, thinPools);
  }
}
