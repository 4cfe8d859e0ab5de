package io.lumeo.agent.runs;

import io.lumeo.policies.Retention;
import io.lumeo.policies.RetentionPlan.Verdict;
import io.lumeo.policies.SnapshotFacts;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.naming.SnapshotSelector;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The snapshots of a policy that still have to be copied to another host. Only those that the
/// copies' retention would keep count, so nothing is copied just to be deleted. Pure.
///
/// @param missing by the uuid of their volume, the oldest first
public record CopyBacklog(SortedMap<String, List<Volume>> missing) {

  /// @param copies the policy of the copies
  /// @param here the host that has the snapshots
  /// @param there where the copies are to be
  static CopyBacklog of(
      ResolvedPolicy policy, ResolvedPolicy copies, Inventory here, CopyTarget there, Instant now) {
    var present = present(there);
    // A migration keeps few snapshots, and its first copy may outlast many.
    var begun = policy.settings().migration().isPresent() ? begun(there) : Set.<String>of();
    var candidates = new HashMap<String, Volume>();
    var facts = new ArrayList<>(VolumeSelection.snapshots(there.inventory(), Set.of()));
    for (var snapshot : made(policy, here)) {
      var seen = VolumeSelection.facts(snapshot);
      var created = seen.createdAt();
      if (canBeCopied(snapshot)
          && !present.contains(snapshot.uuid())
          && created != null
          && !created.isAfter(now)) {
        candidates.put(snapshot.uuid(), snapshot);
        facts.add(asCopy(seen, copies.id(), begun.contains(snapshot.uuid())));
      }
    }
    var missing = new TreeMap<String, List<Volume>>();
    Retention.plan(facts, copies.retention(), now).verdicts().stream()
        .filter(Verdict::keep)
        .map(Verdict::snapshot)
        .filter(snapshot -> candidates.containsKey(snapshot.uuid()))
        .sorted(Comparator.comparing(snapshot -> Objects.requireNonNull(snapshot.createdAt())))
        .forEach(snapshot ->
            missing
                .computeIfAbsent(snapshot.volume(), _ -> new ArrayList<>())
                .add(Objects.requireNonNull(candidates.get(snapshot.uuid()))));
    return new CopyBacklog(missing);
  }

  /// The UUIDs of the snapshots that have a complete copy.
  static Set<String> present(CopyTarget there) {
    return wholeCopies(there)
        .flatMap(copy -> VolumeTags.copySourceIn(copy.tags()).stream())
        .collect(Collectors.toSet());
  }

  /// The UUIDs of the snapshots that have a partial copy.
  public static Set<String> begun(CopyTarget there) {
    return there.inventory().volumes().stream()
        .filter(copy -> copy.pool().equals(there.pool().uuid()) && VolumeTags.isIncompleteCopy(copy.tags()))
        .flatMap(copy -> VolumeTags.copySourceIn(copy.tags()).stream())
        .collect(Collectors.toSet());
  }

  private static Stream<Volume> wholeCopies(CopyTarget there) {
    return VolumeSelection.snapshotVolumes(there.inventory())
        .filter(copy ->
            copy.pool().equals(there.pool().uuid())
                && copy.readOnly()
                && VolumeTags.copySourceIn(copy.tags()).isPresent());
  }

  /// The snapshots of a policy's runs.
  public static List<Volume> made(ResolvedPolicy policy, Inventory here) {
    return VolumeSelection.snapshotVolumes(here)
        .filter(snapshot -> {
          var run = SnapshotTags.run(snapshot.tags());
          return run != null && run.policy().equals(policy.id());
        })
        .toList();
  }

  /// A merging snapshot is about to disappear.
  static boolean canBeCopied(Volume snapshot) {
    return snapshot.kind() == Volume.Kind.THIN_SNAPSHOT && !snapshot.capabilities().isEmpty();
  }

  /// Holds and open handles of a snapshot do not apply to its copy.
  ///
  /// @param isWanted whether it is to be kept whatever its age
  private static SnapshotFacts asCopy(SnapshotFacts snapshot, String id, boolean isWanted) {
    return new SnapshotFacts(
        snapshot.uuid(),
        snapshot.name(),
        snapshot.volume(),
        snapshot.createdAt(),
        id,
        new TreeSet<>(isWanted ? Set.of(id) : Set.<String>of()),
        Set.of(),
        snapshot.classes());
  }

  /// The time up to which these volumes are replicated: the oldest of their newest copies. Empty if
  /// one has snapshots and no copy.
  ///
  /// @param volumes their uuids
  public static Optional<Instant> reached(
      ResolvedPolicy policy, Set<String> volumes, Inventory here, CopyTarget there) {
    var newest = new HashMap<String, Instant>();
    wholeCopies(there)
        .map(VolumeSelection::facts)
        .forEach(copy -> {
          var created = copy.createdAt();
          if (created != null && !SnapshotSelector.isInFuture(created, here.takenAt())) {
            newest.merge(copy.volume(), created, (a, b) -> a.isAfter(b) ? a : b);
          }
        });
    return made(policy, here).stream()
        .filter(CopyBacklog::canBeCopied)
        .map(snapshot -> VolumeSelection.facts(snapshot).volume())
        .filter(volumes::contains)
        .distinct()
        .map(volume -> newest.getOrDefault(volume, Instant.MIN))
        .min(Comparator.naturalOrder())
        .filter(oldest -> !oldest.equals(Instant.MIN));
  }
}
