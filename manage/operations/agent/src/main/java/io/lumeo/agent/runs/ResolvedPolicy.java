package io.lumeo.agent.runs;

import io.lumeo.configuration.PolicySettings;
import io.lumeo.configuration.RetentionSettings;
import io.lumeo.policies.Bucket;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.policies.SnapshotFacts;
import io.lumeo.policies.Timetable;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// A configured policy, converted to the types of the decision functions.
///
/// @param timetable of its snapshots
public record ResolvedPolicy(
    PolicySettings settings, Timetable timetable, RetentionPolicy retention) {

  public static ResolvedPolicy of(PolicySettings settings) {
    return new ResolvedPolicy(
        settings, settings.timetable().of(settings.id()), retention(settings));
  }

  private static RetentionPolicy retention(PolicySettings settings) {
    var rules = settings.retention();
    return new RetentionPolicy(
        settings.id(),
        settings.timetable().zone(),
        buckets(rules),
        switch (rules.keep()) {
          case NEWEST -> RetentionPolicy.Pick.NEWEST;
          case OLDEST -> RetentionPolicy.Pick.OLDEST;
        },
        rules.last(),
        rules.within().orElse(null),
        rules.minKeep(),
        rules.clockLimit(),
        rules.ceiling());
  }

  private static Map<Bucket, Integer> buckets(RetentionSettings rules) {
    var buckets = new EnumMap<Bucket, Integer>(Bucket.class);
    buckets.put(Bucket.HOUR, rules.hourly());
    buckets.put(Bucket.DAY, rules.daily());
    buckets.put(Bucket.WEEK, rules.weekly());
    buckets.put(Bucket.MONTH, rules.monthly());
    buckets.put(Bucket.QUARTER, rules.quarterly());
    buckets.put(Bucket.YEAR, rules.yearly());
    buckets.values().removeIf(count -> count == 0);
    return buckets;
  }

  public String id() {
    return settings.id();
  }

  /// The policy's actor name in the audit log.
  String actor() {
    return "policy:" + id();
  }

  /// The volumes that it selects on a host.
  public List<Volume> volumes(String host, Inventory inventory) {
    return VolumeSelection.selected(host, inventory, settings.volumes(), settings.except());
  }

  /// Whether it manages copies from other hosts, and so creates no snapshots.
  boolean isOfCopies() {
    return settings.volumes().isEmpty();
  }

  /// The uuids of the volumes, wherever they are, of which there are snapshots of this policy here.
  SortedSet<String> ownVolumes(Inventory inventory) {
    return VolumeSelection.snapshots(inventory, Set.of()).stream()
        .filter(snapshot -> id().equals(snapshot.owner()))
        .map(SnapshotFacts::volume)
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
