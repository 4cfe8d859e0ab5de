package io.lumeo.agent.runs;

import io.lumeo.copies.SnapshotCopier;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.policies.RetentionPlan.Verdict;
import io.lumeo.policies.RetentionPlanner;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The snapshots of a policy that still have to be copied to another host. Only those that the
/// copies' retention would keep count, so nothing is copied just to be deleted. Pure.
///
/// @param missing by the uuid of their volume, the oldest first
public record ReplicationBacklog(SortedMap<String, List<Volume>> missing) {

  /// @param copies the policy of the copies
  /// @param here the host that has the snapshots
  /// @param there where the copies are to be
  static ReplicationBacklog of(
      ResolvedPolicy policy,
      ResolvedPolicy copies,
      Inventory here,
      SnapshotCopyTarget there,
      Instant now) {
    var present = present(there);
    // A migration keeps few snapshots, and its first copy may outlast many.
    var partiallyCopied =
        policy.settings().migration().isPresent() ? partiallyCopied(there) : Set.<String>of();
    var received = newestReceived(there);
    var candidates = new HashMap<String, Volume>();
    var facts = new ArrayList<>(VolumeSelection.snapshots(there.inventory(), Set.of()));
    for (var snapshot : policySnapshots(policy, here)) {
      var seen = VolumeSelection.facts(snapshot);
      var created = seen.createdAt();
      if (canBeCopied(snapshot)
          && !present.contains(snapshot.uuid())
          && created != null
          && !created.isAfter(now)
          && created.isAfter(received.getOrDefault(seen.volume(), Instant.MIN))) {
        candidates.put(snapshot.uuid(), snapshot);
        facts.add(asCopy(seen, copies.id(), partiallyCopied.contains(snapshot.uuid())));
      }
    }
    var missing = new TreeMap<String, List<Volume>>();
    RetentionPlanner.plan(facts, copies.retention(), now).verdicts().stream()
        .filter(Verdict::keep)
        .map(Verdict::snapshot)
        .filter(snapshot -> candidates.containsKey(snapshot.uuid()))
        .sorted(Comparator.comparing(snapshot -> Objects.requireNonNull(snapshot.createdAt())))
        .forEach(snapshot ->
            missing
                .computeIfAbsent(snapshot.volume(), _ -> new ArrayList<>())
                .add(Objects.requireNonNull(candidates.get(snapshot.uuid()))));
    return new ReplicationBacklog(missing);
  }

  /// The date of each volume's newest copy at a destination that has its own retention. An older
  /// snapshot may have expired there, and would be refused.
  private static Map<String, Instant> newestReceived(SnapshotCopyTarget there) {
    return there.inventory().volumes().stream()
        .filter(copy -> ReplicaTags.senderIn(copy.tags()).isPresent() && !copy.isIncompleteCopy())
        .collect(
            Collectors.toMap(
                SnapshotCopier::originOf,
                SnapshotCopier::takenAt,
                BinaryOperator.<Instant>maxBy(Comparator.naturalOrder())));
  }

  /// The UUIDs of the snapshots that have a complete and intact copy.
  static Set<String> present(SnapshotCopyTarget there) {
    return completeCopies(there)
        .flatMap(copy -> VolumeTags.copySourceIn(copy.tags()).stream())
        .collect(Collectors.toSet());
  }

  /// The UUIDs of the snapshots that have a partial copy.
  public static Set<String> partiallyCopied(SnapshotCopyTarget there) {
    return there.inventory().volumes().stream()
        .filter(copy ->
            copy.pool().equals(there.pool().uuid()) && VolumeTags.isIncompleteCopy(copy.tags()))
        .flatMap(copy -> VolumeTags.copySourceIn(copy.tags()).stream())
        .collect(Collectors.toSet());
  }

  private static Stream<Volume> completeCopies(SnapshotCopyTarget there) {
    return VolumeSelection.snapshotVolumes(there.inventory())
        .filter(copy ->
            copy.pool().equals(there.pool().uuid())
                && copy.readOnly()
                && VolumeDamage.rangesOf(copy).isEmpty()
                && VolumeTags.copySourceIn(copy.tags()).isPresent());
  }

  /// The snapshots of a policy's runs.
  public static List<Volume> policySnapshots(ResolvedPolicy policy, Inventory here) {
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
  private static RetentionCandidate asCopy(
      RetentionCandidate snapshot, String id, boolean isWanted) {
    return new RetentionCandidate(
            snapshot.uuid(),
            snapshot.name(),
            snapshot.volume(),
            snapshot.createdAt(),
            id,
            new TreeSet<>(isWanted ? Set.of(id) : Set.<String>of()),
            Set.of(),
            snapshot.classes())
        .markedIfSalvaged(snapshot.states().contains(RetentionCandidate.State.SALVAGED));
  }

  /// The time up to which these volumes are replicated: the oldest of their newest copies. Empty if
  /// one has snapshots and no copy.
  ///
  /// @param volumes their uuids
  public static Optional<Instant> replicatedUpTo(
      ResolvedPolicy policy, Set<String> volumes, Inventory here, SnapshotCopyTarget there) {
    var newest = new HashMap<String, Instant>();
    completeCopies(there)
        .filter(copy -> !isOfAnotherPool(copy, here))
        .map(VolumeSelection::facts)
        .forEach(copy -> {
          var created = copy.createdAt();
          if (created != null && !Timeline.isInFuture(created, here.takenAt())) {
            newest.merge(copy.volume(), created, (a, b) -> a.isAfter(b) ? a : b);
          }
        });
    return policySnapshots(policy, here).stream()
        .filter(ReplicationBacklog::canBeCopied)
        .map(snapshot -> VolumeSelection.facts(snapshot).volume())
        .filter(volumes::contains)
        .distinct()
        .map(volume -> newest.getOrDefault(volume, Instant.MIN))
        .min(Comparator.naturalOrder())
        .filter(oldest -> !oldest.equals(Instant.MIN));
  }

  /// Whether another installation has copied a snapshot that is not here. A clone of the pool has
  /// the same volume UUIDs.
  private static boolean isOfAnotherPool(Volume copy, Inventory here) {
    return VolumeTags.hasPolicy(copy.tags())
        && SnapshotTags.run(copy.tags()) == null
        && VolumeTags.copySourceIn(copy.tags()).flatMap(here::volume).isEmpty();
  }
}
