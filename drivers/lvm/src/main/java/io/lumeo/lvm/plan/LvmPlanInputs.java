package io.lumeo.lvm.plan;

import io.lumeo.lvm.inventory.LvmHostState.VolumeContent;
import io.lumeo.lvm.report.LvmVersion;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Extra inputs of a plan besides LVM's state, looked up for one change.
///
/// @param devices the content of the devices that the change names, by path
/// @param missingTools required programs that are not installed
/// @param backups the text of the backups that the change names, by name
/// @param version the host's LVM version; null if irrelevant to the change
/// @param bootReference the boot-time UUID or label reference to the origin of a classic snapshot,
///   if any
/// @param layeredMounts the mount points to freeze for a snapshot: see
///   [io.lumeo.lvm.inventory.LayeredMountFinder]
public record LvmPlanInputs(
    Map<String, VolumeContent> devices,
    Set<String> missingTools,
    Map<String, String> backups,
    @Nullable LvmVersion version,
    @Nullable String bootReference,
    List<String> layeredMounts) {

  public static final LvmPlanInputs NONE = new LvmPlanInputs(Map.of(), Set.of(), Map.of());

  public LvmPlanInputs {
    devices = Map.copyOf(devices);
    missingTools = Set.copyOf(missingTools);
    backups = Map.copyOf(backups);
  }

  public LvmPlanInputs(
      Map<String, VolumeContent> devices, Set<String> missingTools, Map<String, String> backups) {
    this(devices, missingTools, backups, null, null, List.of());
  }
}
