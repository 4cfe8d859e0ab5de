package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.validation.ClassicSnapshotCost;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.SnapshotSettings;
import io.lumeo.policies.AdmissionDecision;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Chooses the classic snapshots that make way for a new snapshot, or for a growing store, pool or
/// volume. It changes nothing.
///
/// Invalid snapshots and those in the trash go first. A valid one goes only if its volume keeps the
/// policy's minimum, which is at least one. So rotation never leaves a volume without a valid
/// snapshot, even if the next one cannot be created. Nor does it delete a volume's last snapshot
/// that cannot overflow.
///
/// A clock jump does not stop it, since every start after an outage looks like one. Counts and
/// space decide how many snapshots go; the time affects only which.
record ClassicSnapshotRotation(JobRunContext context, Inventory inventory) {
  static final Comparator<Volume> OLDEST_FIRST =
      Comparator.comparing(volume -> Objects.requireNonNullElse(volume.createdAt(), Instant.MAX));

  /// Returns the policy that created a snapshot, if it is still configured.
  static Optional<PolicySettings> policyOf(Volume snapshot, List<PolicySettings> policies) {
    var owner = VolumeSelection.facts(snapshot).owner();
    return policies.stream().filter(policy -> policy.id().equals(owner)).findFirst();
  }

  /// Returns a volume's classic snapshots if nothing protects any of them and their policies let
  /// all of them be deleted for its extension, and otherwise none.
  ///
  /// @param inspected the uuids of the snapshots that are being verified
  static List<Volume> yieldingToGrowth(
      Inventory inventory,
      Volume origin,
      Configuration configuration,
      Set<String> inspected,
      Instant now) {
    var isDeletable = isDeletable(inventory, configuration, inspected, now);
    var snapshots =
        inventory.snapshotsOf(origin.uuid()).stream().filter(it -> isClassic(it)).toList();
    Predicate<PolicySettings> yields =
        policy ->
            policy.enabled()
                && policy.snapshot().onOriginGrowth().orElse(null)
                    == SnapshotSettings.OriginGrowth.DELETE;
    return snapshots.stream()
            .allMatch(it ->
                isDeletable.test(it)
                    && policyOf(it, configuration.policies()).filter(yields).isPresent())
        ? snapshots
        : List.of();
  }

  /// Ensures that a policy never has more than `perOrigin` + 1 snapshots of a volume, including
  /// those in the trash. Invalid ones do not count, nor do those that it may not delete.
  AdmissionDecision checkCount(ResolvedPolicy policy, Volume origin) {
    var own =
        deletable(origin.pool())
            .filter(it -> isOf(policy, it) && origin.uuid().equals(it.origin()) && !isInvalid(it))
            .toList();
    var limit = policy.settings().snapshot().perOrigin();
    if (own.size() <= Math.max(limit, policy.retention().minimum())) {
      return new AdmissionDecision.Admitted();
    }
    var reason =
        Message.of(
            "%s has %d classic snapshots of policy %s, and snapshot.perOrigin is %d",
            origin.name(), own.size(), policy.id(), limit);
    var expired = uuids(RetentionRun.deletions(context, policy, inventory, List.of()));
    return Stream.concat(
            own.stream().filter(it -> VolumeTags.isInTrash(it.tags())),
            own.stream().filter(it -> expired.contains(it.uuid())))
        .findFirst()
        .<AdmissionDecision>map(
            it -> new AdmissionDecision.DeleteFirst(VolumeSelection.facts(it), reason))
        .orElse(
            new AdmissionDecision.Refused(
                Message.of("%s; none can be deleted now", reason),
                List.of(Message.of("raise snapshot.perOrigin"))));
  }

  /// Whether a volume keeps a snapshot that cannot overflow when retention runs after the next one.
  boolean keepsCompleteStore(ResolvedPolicy policy, Volume origin) {
    var expiring = expiringWithNext(policy, origin);
    return withCompleteStore(policy, origin.uuid()).anyMatch(it -> !expiring.contains(it.uuid()));
  }

  /// Returns the next invalid or trashed snapshot to delete; empty if deleting all of them would
  /// not free `missingBytes`.
  Optional<Volume> forCompleteStore(Volume origin, long missingBytes) {
    return firstIfEnough(dispensable(origin.pool()), missingBytes);
  }

  /// Returns the next snapshot to delete for a new snapshot of `origin`; empty if deleting all that
  /// may go would not free `missingBytes`. Those that the new one would expire go before others.
  Optional<Volume> forNewSnapshot(ResolvedPolicy policy, Volume origin, long missingBytes) {
    var expiring = expiringWithNext(policy, origin);
    var order = Comparator.comparing((Volume it) -> !expiring.contains(it.uuid()));
    var all = new ArrayList<>(dispensable(origin.pool()));
    all.addAll(aboveMinimum(policy, origin.pool(), order));
    return firstIfEnough(all, missingBytes);
  }

  /// Returns the next snapshot to delete for the growth of a store. Of the valid ones, only older
  /// snapshots of its policy may go.
  Optional<Volume> forGrowth(Volume snapshot) {
    var older =
        policyOf(snapshot, context.configuration().policies())
            .filter(PolicySettings::enabled)
            .map(policy -> aboveMinimum(ResolvedPolicy.of(policy), snapshot.pool(), OLDEST_FIRST))
            .orElse(List.of())
            .stream()
            .filter(it -> OLDEST_FIRST.compare(it, snapshot) < 0);
    return Stream.concat(dispensable(snapshot.pool()).stream(), older).findFirst();
  }

  /// Returns the next snapshot to delete for the growth of a pool or volume, whose writes would
  /// otherwise fail; empty if deleting all that may go would not let it grow.
  Optional<Volume> forLiveData(AutoExtendCandidate item) {
    var valid =
        context.configuration().policies().stream()
            .filter(PolicySettings::enabled)
            .flatMap(it -> aboveMinimum(ResolvedPolicy.of(it), item.group(), OLDEST_FIRST).stream())
            .sorted(OLDEST_FIRST);
    // The space of the snapshots that yield to it is already counted.
    var all =
        Stream.concat(dispensable(item.group()).stream(), valid)
            .filter(it -> !item.uuid().equals(it.origin()))
            .toList();
    return item.canGrowWith(all.stream().mapToLong(ClassicSnapshotRotation::storeBytes).sum())
        ? all.stream().findFirst()
        : Optional.empty();
  }

  private List<String> expiringWithNext(ResolvedPolicy policy, Volume origin) {
    var next = RetentionCandidate.planned("new", origin.uuid(), context.now(), policy.id());
    return uuids(RetentionRun.deletions(context, policy, inventory, List.of(next)));
  }

  private static Optional<Volume> firstIfEnough(List<Volume> snapshots, long missingBytes) {
    return snapshots.stream().mapToLong(ClassicSnapshotRotation::storeBytes).sum() < missingBytes
        ? Optional.empty()
        : snapshots.stream().findFirst();
  }

  private Stream<Volume> withCompleteStore(ResolvedPolicy policy, String origin) {
    return inventory.snapshotsOf(origin).stream()
        .filter(it -> isOf(policy, it) && !isInvalid(it) && !VolumeTags.isInTrash(it.tags()))
        .filter(it -> ClassicSnapshotCost.cannotOverflow(inventory, it));
  }

  private boolean isLastCompleteStore(ResolvedPolicy policy, Volume snapshot) {
    return policy.settings().snapshot().reservesCompleteStore()
        && withCompleteStore(policy, String.valueOf(snapshot.origin()))
            .max(OLDEST_FIRST)
            .filter(snapshot::equals)
            .isPresent();
  }

  /// The snapshots of active policies that are invalid, or that retention moved to the trash.
  private List<Volume> dispensable(String group) {
    return deletable(group)
        .filter(it -> isInvalid(it) || VolumeTags.isInTrash(it.tags()))
        .filter(it ->
            policyOf(it, context.configuration().policies())
                .filter(PolicySettings::enabled)
                .isPresent())
        .toList();
  }

  /// The valid snapshots that can all go while each volume keeps the policy's minimum.
  private List<Volume> aboveMinimum(ResolvedPolicy policy, String group, Comparator<Volume> order) {
    var valid =
        deletable(group)
            .filter(it -> isOf(policy, it) && !isInvalid(it) && !VolumeTags.isInTrash(it.tags()))
            .filter(policy.scope(inventory))
            .sorted(order)
            .toList();
    var left = new HashMap<String, Integer>();
    valid.forEach(it -> left.merge(String.valueOf(it.origin()), 1, Integer::sum));
    var chosen = new ArrayList<Volume>();
    for (var snapshot : valid) {
      if (!isLastCompleteStore(policy, snapshot)
          && !isLastIntact(snapshot, valid)
          && left.merge(String.valueOf(snapshot.origin()), -1, Integer::sum)
              >= policy.retention().minimum()) {
        chosen.add(snapshot);
      }
    }
    return chosen;
  }

  private static boolean isLastIntact(Volume snapshot, List<Volume> all) {
    return RetentionCandidate.lastIntact(
            all.stream()
                .filter(it -> Objects.equals(it.origin(), snapshot.origin()))
                .sorted(OLDEST_FIRST.reversed())
                .map(VolumeSelection::facts)
                .toList())
        .filter(last -> last.uuid().equals(snapshot.uuid()))
        .isPresent();
  }

  /// A group's classic snapshots that nothing protects, oldest first.
  private Stream<Volume> deletable(String group) {
    return inventory.volumes().stream()
        .filter(it -> isClassic(it) && it.pool().equals(group))
        .filter(isDeletable(inventory, context.configuration(), context.inspected(), context.now()))
        .sorted(OLDEST_FIRST);
  }

  /// Whether nothing protects a snapshot. A valid one that a user moved to the trash keeps its time
  /// there.
  private static Predicate<Volume> isDeletable(
      Inventory inventory, Configuration configuration, Set<String> inspected, Instant now) {
    var misdated = VolumeSelection.misdatedNewest(inventory);
    return it ->
        isUnused(it)
            && !inspected.contains(it.uuid())
            && !misdated.contains(it.uuid())
            && it.createdAt() != null
            && !it.createdAt().isAfter(now)
            && (isInvalid(it)
                || !VolumeTags.isInTrash(it.tags())
                || TrashPurger.isOfPolicy(it, configuration.trash(), now));
  }

  private static boolean isUnused(Volume snapshot) {
    var facts = VolumeSelection.facts(snapshot);
    return facts.holds().isEmpty()
        && Set.of(RetentionCandidate.State.INVALID, RetentionCandidate.State.SALVAGED)
            .containsAll(facts.states());
  }

  private static boolean isOf(ResolvedPolicy policy, Volume snapshot) {
    return policy.id().equals(VolumeSelection.facts(snapshot).owner());
  }

  private static boolean isClassic(Volume volume) {
    return volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT;
  }

  private static boolean isInvalid(Volume snapshot) {
    return snapshot.health().state() == HealthStatus.State.INVALID;
  }

  /// The space that a classic snapshot takes in its volume group; 0 if it is not reported.
  static long storeBytes(Volume snapshot) {
    return snapshot.data() == null ? 0 : snapshot.data().sizeBytes();
  }

  private static List<String> uuids(List<RetentionCandidate> snapshots) {
    return snapshots.stream().map(RetentionCandidate::uuid).toList();
  }
}
