package io.lumeo.service.inventory;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.Pool;
import io.lumeo.storage.VolumeSpace;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Rewrites the fields of `show` for people: each size appears once, under its term in the
/// glossary. The JSON output also has the system's own figures.
final class SpaceFieldFormatter {
  private static final Set<String> REPLACED_IN_POOL =
      Set.of(
          "space",
          "provisionedBytes",
          "dataSizeBytes",
          "dataUsedBytes",
          "virtualSizeBytes",
          "overProvisioning",
          "overProvisioningWithoutSnapshots",
          "validBytes",
          "failedBytes",
          "allocatedBytes",
          "promisedBytes",
          "thinUsedBytes",
          "onDiskBytes",
          "reserveBytes");

  private static final Set<String> REPLACED_IN_VOLUME = Set.of("space", "sharedBytes");

  private SpaceFieldFormatter() {}

  static Map<String, @Nullable Object> ofPool(
      Map<String, @Nullable Object> fields, Pool pool, PoolRow row) {
    var space = new LinkedHashMap<String, @Nullable Object>();
    space.put("capacityBytes", row.space().capacityBytes());
    space.put("usedBytes", row.space().usedBytes());
    space.put("reservedBytes", row.space().reservedBytes());
    space.put("freeBytes", row.space().freeBytes());
    space.put("full", HumanFormat.percent(row.space().fullRatio()));
    space.put("provisionedBytes", row.provisionedBytes());
    var usable = pool.usable();
    if (usable == null) {
      space.put("dataSizeBytes", row.dataSizeBytes());
    } else {
      space.put("replicas", usable.replicas());
      space.put("rawSizeBytes", row.dataSizeBytes());
      space.put("rawAllocatedBytes", row.dataUsedBytes());
    }
    return replace(fields, REPLACED_IN_POOL, space);
  }

  static Map<String, @Nullable Object> ofVolume(
      Map<String, @Nullable Object> fields, VolumeSpace volume) {
    var space = new LinkedHashMap<String, @Nullable Object>();
    space.put("usedBytes", volume.usedBytes());
    space.put("reservedBytes", volume.reservedBytes());
    space.put("exclusiveBytes", volume.exclusiveBytes());
    space.put("sharedBytes", volume.sharedBytes());
    space.put("snapshotSpaceBytes", volume.snapshotsBytes());
    return replace(fields, REPLACED_IN_VOLUME, space);
  }

  private static Map<String, @Nullable Object> replace(
      Map<String, @Nullable Object> fields,
      Set<String> replaced,
      Map<String, @Nullable Object> space) {
    var shown = new LinkedHashMap<String, @Nullable Object>();
    fields.forEach((name, value) -> {
      if (replaced.contains(name)) {
        shown.putAll(space); // at the place of the first
      } else {
        shown.put(name, value);
      }
    });
    return shown;
  }
}
