package io.lumeo.lvm.inventory;

import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmReportRow;
import io.lumeo.lvm.transfer.ThinDeltaReader;
import io.lumeo.storage.naming.VolumeTags;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Assigns the logical volumes of a group the uuids by which Lumeo knows them.
///
/// This is LVM's UUID, except after a rollback: LVM cannot set a UUID, so a replacement claims the
/// uuid of its predecessor with [VolumeTags#identity]. The oldest visible claimant has the uuid,
/// which therefore moves atomically when the predecessor is removed or begins to merge.
public final class VolumeUuidResolver {
  private static final Comparator<LogicalVolumeRow> PRECEDENCE =
      Comparator.comparing(LogicalVolumeRow::hidden)
          .thenComparing(LogicalVolumeRow::isReplacement)
          .thenComparingLong(ThinDeltaReader::thinId);

  private VolumeUuidResolver() {}

  public static List<LogicalVolumeRow> assign(List<LogicalVolumeRow> volumes) {
    if (volumes.stream().noneMatch(LogicalVolumeRow::isReplacement)) {
      return volumes;
    }
    var uuids = new HashMap<String, String>();
    volumes.stream()
        .collect(Collectors.groupingBy(VolumeUuidResolver::claim))
        .forEach((uuid, claimants) -> {
          // An exchange, so that a predecessor that is still merging has a unique uuid too.
          var holder = claimants.stream().min(PRECEDENCE).orElseThrow().lvmUuid();
          uuids.put(uuid, holder);
          uuids.put(holder, uuid);
        });
    return volumes.stream().map(volume -> translate(volume, uuids)).toList();
  }

  private static String claim(LogicalVolumeRow volume) {
    return VolumeTags.identityIn(volume.tags()).orElse(volume.lvmUuid());
  }

  private static LogicalVolumeRow translate(LogicalVolumeRow volume, Map<String, String> uuids) {
    var fields = new HashMap<>(volume.row().fields());
    fields.computeIfPresent("origin_uuid", (_, origin) -> uuids.getOrDefault(origin, origin));
    return new LogicalVolumeRow(
        new LvmReportRow(fields),
        volume.segments(),
        uuids.getOrDefault(volume.lvmUuid(), volume.lvmUuid()));
  }
}
