package io.lumeo.lvm.inventory;

import io.lumeo.lvm.report.GroupRow;
import io.lumeo.lvm.report.VolumeRow;
import java.util.Map;

/// The host's LVM configuration, from `lvmconfig`.
///
/// @param thinPools how it extends thin pools that have no profile of their own
/// @param snapshots how it extends classic snapshots
/// @param monitoring whether what is activated is registered with dmeventd
/// @param monitorAlive whether dmeventd runs
/// @param profiles the thin-pool rules of the profiles that volumes or groups name
/// @param profileDirectory where profiles are kept
/// @param systemId the host's own system id, empty when it has none
public record LvmSettings(
    Extension thinPools,
    Extension snapshots,
    boolean monitoring,
    boolean monitorAlive,
    Map<String, Extension> profiles,
    String profileDirectory,
    String systemId) {

  public LvmSettings {
    profiles = Map.copyOf(profiles);
  }

  /// LVM's autoextend threshold and step.
  ///
  /// @param thresholdPercent the fill at which it does; 100 means never
  /// @param stepPercent by how much of the size
  public record Extension(int thresholdPercent, int stepPercent) {

    /// LVM's own defaults: off.
    public static final Extension OFF = new Extension(100, 20);

    public boolean on() {
      return thresholdPercent < 100;
    }
  }

  /// The rule that holds for a thin pool: its own profile's, else its group's, else the host's.
  public Extension ruleFor(VolumeRow pool, GroupRow group) {
    var profile = pool.profile().isEmpty() ? group.profile() : pool.profile();
    return profiles.getOrDefault(profile, thinPools);
  }
}
