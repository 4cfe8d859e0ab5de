package io.lumeo.lvm.inventory;

import io.lumeo.lvm.report.Row;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.lvm.transfer.ThinDelta;
import io.lumeo.storage.naming.VolumeTags;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Assigns the logical volumes of a group the uuids by which Lumeo knows them.
///
/// This is LVM's UUID, except after a rollback: LVM cannot set a UUID, so a replacement claims the
/// uuid of its predecessor with [VolumeTags#identity]. The oldest visible claimant has the uuid, which
/// therefore moves atomically when the predecessor is removed or begins to merge.
public final class VolumeIdentities {
  private static final Comparator<VolumeRow> PRECEDENCE =
      Comparator.comparing(VolumeRow::hidden)
          .thenComparing(VolumeRow::isReplacement)
          .thenComparingLong(ThinDelta::id);

  private VolumeIdentities() {}

  public static List<VolumeRow> assign(List<VolumeRow> volumes) {
    if (volumes.stream().noneMatch(VolumeRow::isReplacement)) {
      return volumes;
    }
    var uuids = new HashMap<String, String>();
    volumes.stream()
        .collect(Collectors.groupingBy(VolumeIdentities::claim))
        .forEach((uuid, claimants) -> {
          // An exchange, so that a predecessor that is still merging has a unique uuid too.
          var holder = claimants.stream().min(PRECEDENCE).orElseThrow().lvmUuid();
          uuids.put(uuid, holder);
          uuids.put(holder, uuid);
        });
    return volumes.stream().map(volume -> translate(volume, uuids)).toList();
  }

  private static String claim(VolumeRow volume) {
    return VolumeTags.identityIn(volume.tags()).orElse(volume.lvmUuid());
  }

  private static VolumeRow translate(VolumeRow volume, Map<String, String> uuids) {
    var fields = new HashMap<>(volume.row().fields());
    fields.computeIfPresent("origin_uuid", (_, origin) -> uuids.getOrDefault(origin, origin));
    return new VolumeRow(
        new Row(fields), volume.segments(), uuids.getOrDefault(volume.lvmUuid(), volume.lvmUuid()));
  }
}
