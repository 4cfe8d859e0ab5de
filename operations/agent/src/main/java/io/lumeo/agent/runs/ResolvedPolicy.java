package io.lumeo.agent.runs;

import io.lumeo.agent.migration.VolumeMigration;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.policies.JobSchedule;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.VolumeTags;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A configured policy, with its schedule parsed.
///
/// @param timetable of its snapshots
public record ResolvedPolicy(PolicySettings settings, JobSchedule timetable) {
  public static ResolvedPolicy of(PolicySettings settings) {
    return new ResolvedPolicy(settings, settings.timetable().of(settings.id()));
  }

  public RetentionPolicy retention() {
    return settings.retention();
  }

  public String id() {
    return settings.id();
  }

  /// The policy's actor name in the audit log.
  String actor() {
    return "policy:" + id();
  }

  /// The volumes that it selects on a host. A migration stays with its volume, whatever its name.
  public List<Volume> volumes(String host, Inventory inventory) {
    var migration = VolumeMigration.of(settings).orElse(null);
    if (migration != null) {
      return migration.volumeIn(inventory).stream()
          .filter(volume ->
              migration.source().host().matches(host) && !migration.isFenced(inventory, volume))
          .toList();
    }
    return VolumeSelection.selected(host, inventory, settings.volumes(), settings.except());
  }

  /// Whether it selects a volume now, and would not under another name.
  public boolean losesByRename(String host, Inventory before, Volume volume, String newName) {
    var renamed = volume.withName(newName);
    return volumes(host, before).contains(volume)
        && !volumes(host, before.withVolume(renamed)).contains(renamed);
  }

  /// Returns the test whether a snapshot is of a volume that this policy is about. An id alone does
  /// not say that, because a removed policy may have had the same one.
  Predicate<Volume> scope(Inventory inventory) {
    if (settings.migration().isPresent()) {
      return _ -> true;
    }
    if (isOfCopies()) {
      var tag = selectedTag();
      var confirmed =
          VolumeSelection.snapshotVolumes(inventory)
              .filter(copy -> copy.tags().contains(tag))
              .map(copy -> VolumeSelection.facts(copy).volume())
              .collect(Collectors.toSet());
      return copy ->
          ReplicaTags.senderIn(copy.tags()).isPresent()
              || confirmed.contains(VolumeSelection.facts(copy).volume());
    }
    var inScope = new HashMap<String, Boolean>();
    for (var volume : inventory.volumes()) {
      if (!volume.isSnapshot()) {
        inScope.put(volume.uuid(), selects(inventory, volume));
      }
    }
    return snapshot -> {
      var known =
          Stream.of(VolumeSelection.facts(snapshot).volume(), SnapshotCopier.originOf(snapshot))
              .filter(inScope::containsKey)
              .map(inScope::get)
              .toList();
      // Nothing shows whether it would select a deleted volume.
      return known.isEmpty() ? retention().deletedVolumes() != null : known.contains(true);
    };
  }

  /// A volume in the trash counts under its former name.
  private boolean selects(Inventory inventory, Volume volume) {
    var name = VolumeTags.trashedNameIn(volume.tags()).orElse(volume.name());
    var pools = VolumeSelection.poolNames(inventory, volume);
    Predicate<VolumeSelector> matches =
        selector -> selector.matches(inventory.system(), pools, name, volume.tags());
    return settings.volumes().stream().anyMatch(matches)
        && settings.except().stream().noneMatch(matches);
  }

  /// The tag by which the source of a policy's copies confirms that it selects their volume, which
  /// the destination cannot see. It is valid only for the present retention rules, so new ones
  /// never apply to a volume that they were not written for.
  String selectedTag() {
    return SnapshotTags.selectedUnder(retention());
  }

  /// Whether it manages copies from other hosts, and so creates no snapshots.
  boolean isOfCopies() {
    return settings.volumes().isEmpty();
  }

  /// The uuids of the volumes, wherever they are, of which there are snapshots of this policy here.
  SortedSet<String> ownVolumes(Inventory inventory) {
    return VolumeSelection.snapshots(inventory, Set.of()).stream()
        .filter(snapshot -> id().equals(snapshot.owner()))
        .map(RetentionCandidate::volume)
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
