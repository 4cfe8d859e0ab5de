package io.lumeo.agent.runs;

import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.naming.VolumeTags;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Selects the volumes and snapshots of an inventory that policies are about. Pure functions.
public final class VolumeSelection {

  private VolumeSelection() {}

  /// The names of a volume's pool and that pool's ancestors.
  public static List<String> poolNames(Inventory inventory, Volume volume) {
    var names = new ArrayList<String>();
    for (var pool = inventory.pool(volume.pool()); pool.isPresent(); ) {
      names.add(pool.get().name());
      pool = Optional.ofNullable(pool.get().parent()).flatMap(inventory::pool);
    }
    return names;
  }

  /// The volumes that match any of `selectors` and none of `except`, by name. Snapshots and Lumeo's
  /// temporary volumes are left out.
  public static List<Volume> selected(
      String host,
      Inventory inventory,
      List<VolumeSelector> selectors,
      List<VolumeSelector> except) {
    return inventory.volumes().stream()
        .filter(VolumeSelection::isUserVolume)
        .filter(volume ->
            anyMatches(host, inventory, volume, selectors)
                && !anyMatches(host, inventory, volume, except))
        .toList();
  }

  private static boolean isUserVolume(Volume volume) {
    return (volume.kind() == Volume.Kind.THICK || volume.kind() == Volume.Kind.THIN)
        && !VolumeTags.isInTrash(volume.tags())
        && !VolumeTags.isIncompleteCopy(volume.tags())
        && !volume.tags().contains(VolumeTags.VERIFY);
  }

  private static boolean anyMatches(
      String host, Inventory inventory, Volume volume, List<VolumeSelector> selectors) {
    var pools = poolNames(inventory, volume);
    return selectors.stream()
        .anyMatch(selector -> selector.matches(host, pools, volume.name(), volume.tags()));
  }

  static SortedSet<String> uuids(Collection<Volume> volumes) {
    var uuids = new TreeSet<String>();
    volumes.forEach(volume -> uuids.add(volume.uuid()));
    return uuids;
  }

  /// The retention attributes of all snapshots that are not in the trash.
  ///
  /// @param inspected the uuids of those that are being verified
  public static List<RetentionCandidate> snapshots(Inventory inventory, Set<String> inspected) {
    var misdated = misdatedNewest(inventory);
    return snapshotVolumes(inventory)
        .map(volume -> facts(volume, inspected.contains(volume.uuid())).markedIfMisdated(misdated))
        .toList();
  }

  /// The UUIDs of the snapshots that are [Timeline#misdatedNewest] among those that policies took
  /// of their volume.
  static Set<String> misdatedNewest(Inventory inventory) {
    return snapshotVolumes(inventory)
        .filter(snapshot -> VolumeTags.hasPolicy(snapshot.tags()))
        .collect(Collectors.groupingBy(SnapshotCopier::originOf))
        .values()
        .stream()
        .flatMap(all -> Timeline.ofSnapshots(all).misdatedNewest().stream())
        .map(Volume::uuid)
        .collect(Collectors.toSet());
  }

  static Stream<Volume> snapshotVolumes(Inventory inventory) {
    return inventory.volumes().stream().filter(VolumeSelection::isSubjectToRetention);
  }

  /// Whether it is one of the [#snapshots].
  public static boolean isSubjectToRetention(Volume volume) {
    return volume.isSnapshot()
        && !VolumeTags.isInTrash(volume.tags())
        && !volume.tags().contains(VolumeTags.DIVERGED)
        && !VolumeTags.isIncompleteCopy(volume.tags())
        && !volume.tags().contains(VolumeTags.VERIFY);
  }

  public static RetentionCandidate facts(Volume snapshot) {
    return facts(snapshot, false);
  }

  /// A snapshot that allows no operation is merging, or in a read-only group.
  private static RetentionCandidate facts(Volume snapshot, boolean inspected) {
    return SnapshotTags.read(snapshot, snapshot.capabilities().isEmpty(), inspected);
  }
}
