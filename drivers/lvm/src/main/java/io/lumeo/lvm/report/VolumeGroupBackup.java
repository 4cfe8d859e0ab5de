package io.lumeo.lvm.report;

import io.lumeo.block.StorageException.Refused;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// Parses a `vgcfgbackup` file, as far as needed to decide whether restoring it is safe. The format
/// is sections in braces with `key = value` lines; see lvm(8).
///
/// @param volumes those that LVM shows, by uuid; not the invisible ones by which it keeps classic
///   snapshots
/// @param devices the uuids of its physical volumes
public record VolumeGroupBackup(
    String groupUuid,
    long sequence,
    Map<String, BackedUpVolume> volumes,
    List<String> devices,
    boolean hasThinPools) {

  private static final Pattern SECTION = Pattern.compile("\\s*([A-Za-z0-9+_.-]+)\\s*\\{.*");
  private static final Pattern VALUE =
      Pattern.compile("\\s*([a-z_0-9]+)\\s*=\\s*\"?([^\"\\[]*?)\"?\\s*(?:#.*)?");

  /// The start of a multi-line list.
  private static final Pattern LIST = Pattern.compile("\\s*([a-z_0-9]+)\\s*=\\s*\\[\\s*");

  /// A logical volume in the backup.
  ///
  /// @param locations where its extents were
  public record BackedUpVolume(String name, long extents, Set<String> locations) {}

  /// Parses the text of a backup file.
  ///
  /// @throws Refused if it is not a volume group backup
  public static VolumeGroupBackup parse(String text) throws Refused {
    var values = values(text);
    var ids = new ArrayList<String>();
    for (var path : values.keySet()) {
      if (path.endsWith("/id")) {
        ids.add(path.substring(0, path.length() - 3));
      }
    }
    var group = ids.stream().filter(path -> path.indexOf('/') < 0).findFirst().orElse("");
    var sequence = values.getOrDefault(group + "/seqno", "");
    if (group.isEmpty() || !sequence.matches("[0-9]{1,18}")) {
      throw new Refused("the file is not a backup of a volume group's metadata");
    }
    var volumes = new TreeMap<String, BackedUpVolume>();
    var devices = new ArrayList<String>();
    for (var path : ids) {
      if (path.startsWith(group + "/physical_volumes/")) {
        devices.add(values.getOrDefault(path + "/id", ""));
      } else if (path.startsWith(group + "/logical_volumes/")
          && !types(values, path).contains("snapshot")) {
        volumes.put(
            values.getOrDefault(path + "/id", ""),
            new BackedUpVolume(
                path.substring(path.lastIndexOf('/') + 1),
                extents(values, path),
                locations(values, group, path)));
      }
    }
    boolean thin =
        values.entrySet().stream()
            .anyMatch(e -> e.getKey().endsWith("/type") && e.getValue().startsWith("thin"));
    return new VolumeGroupBackup(
        values.getOrDefault(group + "/id", ""), Long.parseLong(sequence), volumes, devices, thin);
  }

  /// Every value by its path: `vg/logical_volumes/data/segment1/type` → `striped`.
  private static Map<String, String> values(String text) {
    var values = new HashMap<String, String>();
    var path = new ArrayList<String>();
    var list = "";
    for (var line : text.lines().toList()) {
      var section = SECTION.matcher(line);
      var value = VALUE.matcher(line);
      var listed = LIST.matcher(line);
      if (!list.isEmpty()) {
        values.merge(list, line.replaceAll("[\\s\"\\]]", ""), String::concat);
        list = line.contains("]") ? "" : list;
      } else if (listed.matches()) {
        list = String.join("/", path) + "/" + listed.group(1);
      } else if (section.matches()) {
        path.add(section.group(1));
      } else if (line.strip().startsWith("}") && !path.isEmpty()) {
        path.removeLast();
      } else if (value.matches()) {
        values.put(String.join("/", path) + "/" + value.group(1), value.group(2));
      }
    }
    return values;
  }

  private static List<String> types(Map<String, String> values, String volume) {
    return segments(values, volume, "type");
  }

  private static long extents(Map<String, String> values, String volume) {
    return segments(values, volume, "extent_count").stream()
        .filter(count -> count.matches("[0-9]{1,15}"))
        .mapToLong(Long::parseLong)
        .sum();
  }

  private static List<String> segments(Map<String, String> values, String volume, String key) {
    return values.entrySet().stream()
        .filter(e -> e.getKey().startsWith(volume + "/segment") && e.getKey().endsWith("/" + key))
        .map(Map.Entry::getValue)
        .toList();
  }

  private static Set<String> locations(Map<String, String> values, String group, String volume) {
    var locations = new TreeSet<String>();
    for (var number = 1; values.containsKey(volume + "/segment" + number + "/type"); number++) {
      var segment = volume + "/segment" + number + "/";
      var areas = new ArrayList<String>();
      // "pv0",23,"pv1",23
      var stripes = values.getOrDefault(segment + "stripes", "").split(",", -1);
      for (int i = 0; i + 1 < stripes.length; i += 2) {
        var device = group + "/physical_volumes/" + stripes[i] + "/id";
        areas.add(
            LvmSegmentLocationFormatter.area(values.getOrDefault(device, "?"), stripes[i + 1]));
      }
      locations.add(
          LvmSegmentLocationFormatter.segment(
              values.getOrDefault(segment + "start_extent", ""),
              values.getOrDefault(segment + "extent_count", ""),
              values.getOrDefault(segment + "type", ""),
              areas));
    }
    return locations;
  }
}
