package io.lumeo.agent.runs;

import io.lumeo.agent.migration.VolumeMigration;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.policies.JobSchedule;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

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
