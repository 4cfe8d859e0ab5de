package io.lumeo.agent.runs;

import io.lumeo.agent.migration.VolumeMigration;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.policies.JobSchedule;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A configured policy, with its schedule parsed.
///
/// @param timetable of its snapshots
/// @param source for a policy of copies, the one that sends them; null if that is not known
public record ResolvedPolicy(
    PolicySettings settings, JobSchedule timetable, @Nullable PolicySettings source) {

  public static ResolvedPolicy of(PolicySettings settings) {
    return new ResolvedPolicy(settings, settings.timetable().of(settings.id()), null);
  }

  /// Resolves a policy that may be one of copies.
  public static ResolvedPolicy of(PolicySettings settings, Configuration configuration) {
    var source =
        configuration.policies().stream()
            .filter(it -> it.copies().stream().anyMatch(to -> to.id().equals(settings.id())))
            .findAny();
    return new ResolvedPolicy(settings, of(settings).timetable(), source.orElse(null));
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
    if (settings.migration().isPresent() || (isOfCopies() && source == null)) {
      return _ -> true;
    }
    if (source != null) {
      return copiesFrom(source, inventory);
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

  /// A copy records only the name of its volume, as it was at the time.
  private static Predicate<Volume> copiesFrom(PolicySettings source, Inventory inventory) {
    Predicate<String> isSelected =
        name -> source.volumes().stream().anyMatch(selector -> selector.name().matches(name));
    var volumes =
        VolumeSelection.snapshotVolumes(inventory)
            .filter(
                copy -> VolumeTags.copiedVolumeIn(copy.tags()).map(isSelected::test).orElse(true))
            .map(copy -> VolumeSelection.facts(copy).volume())
            .collect(Collectors.toSet());
    return copy ->
        source.migration().isPresent() || volumes.contains(VolumeSelection.facts(copy).volume());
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
