package io.lumeo.storage;

import io.lumeo.storage.naming.VolumeNameResolver;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The numbers of volumes and of snapshots outside the trash.
public record VolumeCounts(int volumes, int snapshots) {
  public static final VolumeCounts NONE = new VolumeCounts(0, 0);

  /// Counts those of a complete inventory.
  public static VolumeCounts of(Inventory inventory) {
    var counts = NONE;
    for (var volume : inventory.volumes()) {
      counts = counts.plus(volume, 1);
    }
    return counts;
  }

  /// Returns the counts of a later inventory.
  public VolumeCounts after(List<VolumeDifference> differences) {
    var counts = this;
    for (var difference : differences) {
      counts = counts.plus(difference.before(), -1).plus(difference.after(), 1);
    }
    return counts;
  }

  private VolumeCounts plus(@Nullable Volume volume, int sign) {
    if (volume == null || VolumeNameResolver.isTrashed(volume)) {
      return this;
    }
    return volume.isSnapshot()
        ? new VolumeCounts(volumes, snapshots + sign)
        : new VolumeCounts(volumes + sign, snapshots);
  }
}
