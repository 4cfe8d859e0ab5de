package io.lumeo.lvm.report;

import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Describes where a volume's extents lie, in one form for LVM's report and for a metadata backup.
/// Segments on other volumes give only their type, as those volumes are in the group too.
public final class LvmSegmentLocationFormatter {
  private LvmSegmentLocationFormatter() {}

  /// Returns the current location of each segment of a volume.
  public static Set<String> of(LogicalVolumeRow volume, List<PhysicalVolumeRow> devices) {
    var uuids = new HashMap<String, String>();
    devices.forEach(device -> uuids.put(device.path(), device.uuid()));
    var locations = new TreeSet<String>();
    for (var segment : volume.segments()) {
      var areas =
          segment.areas().stream()
              .filter(area -> uuids.containsKey(area.device()))
              .map(area -> area(uuids.getOrDefault(area.device(), ""), "" + area.extent()))
              .toList();
      locations.add(
          segment(
              Long.toString(segment.startExtent()),
              Long.toString(segment.sizeExtents()),
              segment.type(),
              areas));
    }
    return locations;
  }

  static String area(String deviceUuid, String extent) {
    return deviceUuid + ":" + extent;
  }

  /// @param type the segment type. Backups store `linear` as one stripe, and append features after
  ///   a `+`
  static String segment(String start, String count, String type, List<String> areas) {
    var kind = type.replaceFirst("\\+.*", "").replace("linear", "striped");
    return "%s+%s %s %s".formatted(start, count, kind, String.join(" ", areas));
  }
}
