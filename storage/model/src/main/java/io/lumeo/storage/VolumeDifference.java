package io.lumeo.storage;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A volume that differs between two complete inventories of a system.
///
/// @param before null if it is new
/// @param after null if it is gone
public record VolumeDifference(@Nullable Volume before, @Nullable Volume after) {
  /// Lists the new and changed volumes in the order of `later`, and then those that are gone.
  public static List<VolumeDifference> between(Inventory earlier, Inventory later) {
    var unmatched = HashMap.<String, Volume>newHashMap(earlier.volumes().size());
    earlier.volumes().forEach(volume -> unmatched.put(volume.uuid(), volume));
    var differences = new ArrayList<VolumeDifference>();
    for (var volume : later.volumes()) {
      var before = unmatched.remove(volume.uuid());
      if (!volume.equals(before)) {
        differences.add(new VolumeDifference(before, volume));
      }
    }
    unmatched.values().forEach(gone -> differences.add(new VolumeDifference(gone, null)));
    return differences;
  }
}
