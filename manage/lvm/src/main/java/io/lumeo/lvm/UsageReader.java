package io.lumeo.lvm;

import io.lumeo.commands.Commands;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.UsageSample;
import java.util.ArrayList;
import java.util.List;

/// Samples the usage of pools, thin volumes and snapshots from the kernel alone, cheaply enough for
/// every few seconds. Group allocation is left out: it changes only with LVM's metadata, and comes
/// from the report.
final class UsageReader {
  private final HostCommands host;

  UsageReader(Commands commands) {
    this.host = new HostCommands(commands);
  }

  /// Samples of what is known and active.
  ///
  /// @param known an earlier state, for names and fixed sizes. Volumes created since are left out
  List<UsageSample> usage(HostState known) throws StorageFailure {
    var kernel = new KernelStatus(host.ahead(List.of(KernelStatus.COMMAND)));
    var statuses = kernel.read(known.report());
    var samples = new ArrayList<UsageSample>();
    for (var group : known.report().groups()) {
      for (var volume : group.volumes()) {
        var status = statuses.get(volume.uuid());
        if (status != null && InventoryMapping.isShown(volume)) {
          samples.add(sample(volume, status));
        }
      }
    }
    return samples;
  }

  private static UsageSample sample(VolumeRow volume, TargetStatus status) {
    return new UsageSample(
        volume.uuid(),
        UsageMapping.data(volume, status),
        UsageMapping.metadata(volume, status),
        volume.isThinPool()
            ? Diagnosis.ofPool(volume, status)
            : Diagnosis.ofVolume(volume, status));
  }
}
