package io.lumeo.agent.validation;

import io.lumeo.agent.runs.AutoExtendCandidate;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.agent.validation.IneffectiveSetting.Kind;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.SnapshotSettings;
import io.lumeo.policies.SizeOrPercent;
import io.lumeo.policies.SnapshotCowSize;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Finds the enabled policies that cannot run indefinitely on the volumes that they select.
final class PolicyFeasibilityCheck {
  private final Configuration configuration;

  /// The most snapshots that each policy keeps of a volume.
  private final Map<ResolvedPolicy, Integer> kept = new LinkedHashMap<>();

  private final List<IneffectiveSetting> found = new ArrayList<>();

  private PolicyFeasibilityCheck(Configuration configuration) {
    this.configuration = configuration;
    configuration.policies().stream()
        .filter(PolicySettings::enabled)
        .map(ResolvedPolicy::of)
        .forEach(policy -> kept.put(policy, policy.retention().maxKept(policy.timetable())));
  }

  static List<IneffectiveSetting> run(Configuration configuration, List<Inventory> inventories) {
    var check = new PolicyFeasibilityCheck(configuration);
    check.kept.forEach(check::checkLimit);
    inventories.forEach(check::checkSystem);
    return check.found;
  }

  /// The parser checks the counts; `within` also depends on the schedule.
  private void checkLimit(ResolvedPolicy policy, int count) {
    if (count >= policy.retention().limit()) {
      reject(
          policy,
          Kind.RETENTION_LIMIT,
          "",
          count - policy.retention().limit(),
          "on its schedule it would reach its retention.limit of %d snapshots and stop; shorten retention.within, or raise retention.limit"
              .formatted(policy.retention().limit()));
    }
  }

  private void checkSystem(Inventory inventory) {
    var classic = new LinkedHashMap<Volume, List<ResolvedPolicy>>();
    for (var policy : kept.keySet()) {
      policy.volumes(inventory.system(), inventory).forEach(it -> checkKind(policy, inventory, it));
      for (var origin : ClassicSnapshotCost.origins(policy, inventory)) {
        classic.computeIfAbsent(origin, _ -> new ArrayList<>()).add(policy);
        checkTransfers(policy, inventory, origin);
        checkGrowth(policy, inventory, origin);
      }
    }
    // The space for a count that is rejected anyway would only distract.
    var allowed = new LinkedHashMap<Volume, List<ResolvedPolicy>>();
    classic.forEach((origin, policies) -> {
      if (checkCount(inventory, origin, policies)) {
        allowed.put(origin, policies);
      }
    });
    inventory.pools().forEach(group -> checkSpace(inventory, group, allowed));
  }

  private void checkKind(ResolvedPolicy policy, Inventory inventory, Volume volume) {
    var kind = policy.settings().snapshot().kind();
    var name = inventory.nameOf(volume);
    if (kind == SnapshotSettings.Kind.THIN && volume.supports(StorageCapability.CLASSIC_SNAPSHOT)) {
      reject(
          policy,
          Kind.SNAPSHOT_KIND,
          volume.uuid(),
          0,
          "'%s' is not thin; set snapshot.kind to 'auto', or list the volume under 'except'"
              .formatted(name));
    } else if (kind == SnapshotSettings.Kind.CLASSIC
        && volume.supports(StorageCapability.THIN_SNAPSHOT)) {
      reject(
          policy,
          Kind.SNAPSHOT_KIND,
          volume.uuid(),
          0,
          "'%s' is thin and takes no classic snapshots; set snapshot.kind to 'auto'"
              .formatted(name));
    }
  }

  private void checkTransfers(ResolvedPolicy policy, Inventory inventory, Volume origin) {
    if (!policy.settings().copies().isEmpty() || !policy.settings().backups().isEmpty()) {
      reject(
          policy,
          Kind.CLASSIC_TRANSFER,
          origin.uuid(),
          0,
          "'%s' is not thin, and classic snapshots cannot be replicated or backed up; give it a policy without copies and backups, or move its data to a thin volume"
              .formatted(inventory.nameOf(origin)));
    }
  }

  private void checkGrowth(ResolvedPolicy policy, Inventory inventory, Volume origin) {
    if (policy.settings().snapshot().onOriginGrowth().isPresent()) {
      return;
    }
    var mounts =
        origin.fileSystem() == null ? List.<String>of() : origin.fileSystem().mountPoints();
    var name = inventory.nameOf(origin);
    var certain = growthRule(inventory, name, mounts::contains);
    // A volume that is not mounted may be later, or never, like the disk of a virtual machine.
    certain
        .or(() -> growthRule(inventory, name, _ -> mounts.isEmpty()))
        .ifPresent(rule ->
            reject(
                policy,
                certain.isPresent() ? Kind.GROWTH_CONFLICT : Kind.POSSIBLE_GROWTH_CONFLICT,
                origin.uuid(),
                0,
                "%sLVM cannot extend '%s' for growth rule '%s' while it has classic snapshots; set the policy's snapshot.onOriginGrowth (--on-origin-growth) to 'delete' to give up the snapshots when the volume must grow, or to 'keep' to let the volume fill up"
                    .formatted(
                        certain.isPresent() ? "" : "if it is mounted at the rule's mount point, ",
                        name,
                        rule.name())));
  }

  private Optional<GrowthSettings> growthRule(
      Inventory inventory, String volume, Predicate<String> isMountedAt) {
    return configuration.growth().stream()
        .filter(rule ->
            rule.host().matches(inventory.system())
                && rule.target() instanceof GrowthSettings.VolumeTarget target
                && target.glob().matchesPath(volume)
                && target.mountPoint().stream().allMatch(it -> isMountedAt.test(it.toString())))
        .findFirst();
  }

  /// The snapshots of all policies slow the same writes, so they count together, against the
  /// highest of their limits. Each policy also rotates within its own.
  private boolean checkCount(Inventory inventory, Volume origin, List<ResolvedPolicy> policies) {
    var name = inventory.nameOf(origin);
    var before = found.size();
    for (var policy : policies) {
      if (kept(policy) > perOrigin(policy)) {
        reject(
            policy,
            Kind.SNAPSHOT_COUNT,
            origin.uuid(),
            kept(policy) - perOrigin(policy),
            tooMany(policy, "it keeps", kept(policy), name, perOrigin(policy)));
      }
    }
    var total = policies.stream().mapToInt(this::kept).sum();
    var limit = policies.stream().mapToInt(PolicyFeasibilityCheck::perOrigin).max().orElseThrow();
    if (found.size() == before && total > limit) {
      var ids = policies.stream().map(ResolvedPolicy::id).collect(Collectors.joining(" and "));
      reject(
          policies.getLast(),
          Kind.TOTAL_SNAPSHOT_COUNT,
          origin.uuid(),
          total - limit,
          tooMany(policies.getLast(), "policies %s keep".formatted(ids), total, name, limit));
    }
    return found.size() == before;
  }

  private static String tooMany(
      ResolvedPolicy policy, String who, int count, String name, int limit) {
    return "%s up to %d classic snapshots of '%s' (%s), but snapshot.perOrigin is %d, because each one adds a copy to the first write of a block; keep fewer (--keep), raise snapshot.perOrigin (--per-origin), or use a thin volume"
        .formatted(who, count, name, String.join(", ", policy.retention().describe()), limit);
  }

  /// The stores that do not exist yet must fit at their initial size. A policy that is at its
  /// minimum cannot delete first, so it needs one more. So does one with a store that cannot
  /// overflow, of which two exist while that is replaced.
  private void checkSpace(
      Inventory inventory, Pool group, Map<Volume, List<ResolvedPolicy>> classic) {
    var missing = new LinkedHashMap<ResolvedPolicy, List<Volume>>(); // an origin for each store
    var beyondInitial = new HashMap<ResolvedPolicy, Long>();
    classic.forEach((origin, policies) -> {
      if (origin.pool().equals(group.uuid())) {
        for (var policy : policies) {
          var settings = policy.settings().snapshot();
          var stores =
              Math.max(
                  kept(policy) + (settings.reservesCompleteStore() ? 1 : 0),
                  policy.retention().minimum() + 1);
          var existing =
              inventory.snapshotsOf(origin.uuid()).stream()
                  .filter(it -> policy.id().equals(VolumeSelection.facts(it).owner()))
                  .filter(it -> !VolumeTags.isHeld(it.tags()))
                  .toList();
          var complete =
              existing.stream()
                  .filter(it -> ClassicSnapshotCost.cannotOverflow(inventory, it))
                  .count();
          int missingComplete =
              settings.reservesCompleteStore() ? Math.clamp(2 - complete, 0, 2) : 0;
          beyondInitial.merge(
              policy,
              missingComplete
                  * (SnapshotCowSize.complete(origin.sizeBytes(), group.unitBytes())
                      - settings.initialStoreBytes(origin.sizeBytes(), group.unitBytes())),
              Long::sum);
          int count = Math.max(stores - existing.size(), missingComplete);
          if (count > 0) {
            missing
                .computeIfAbsent(policy, _ -> new ArrayList<>())
                .addAll(Collections.nCopies(count, origin));
          }
        }
      }
    });
    var needed =
        missing.entrySet().stream()
            .mapToLong(it ->
                storeBytes(it.getKey(), it.getValue(), group)
                    + beyondInitial.getOrDefault(it.getKey(), 0L))
            .sum();
    var reserve = AutoExtendCandidate.MIN_RESERVE;
    var available =
        Math.max(0, group.data().freeBytes() - reserve.toBytes(group.data().sizeBytes()));
    if (needed > available) {
      var policy = missing.lastEntry().getKey();
      var origins = missing.lastEntry().getValue();
      var left =
          available
              - needed
              + storeBytes(policy, origins, group)
              + beyondInitial.getOrDefault(policy, 0L);
      var smaller =
          IntStream.iterate(100, percent -> percent > 0, percent -> percent - 1)
              .filter(percent -> storeBytes(percent, origins, group) <= left)
              .mapToObj(percent ->
                  "lower snapshot.store (--store %d%% fits, but a burst of writes can then overflow all of them), "
                      .formatted(percent))
              .findFirst()
              .orElse("");
      reject(
          policy,
          Kind.TOTAL_STORE_SPACE,
          group.uuid(),
          needed - available,
          "the stores of the classic snapshots to be kept need %s more in volume group %s, which has %s free beyond its reserve of %s; keep fewer (--keep), %sor add a device"
              .formatted(
                  HumanFormat.bytes(needed),
                  group.name(),
                  HumanFormat.bytes(available),
                  reserve.format(),
                  smaller));
    }
  }

  private static long storeBytes(ResolvedPolicy policy, List<Volume> origins, Pool group) {
    var settings = policy.settings().snapshot();
    return origins.stream()
        .mapToLong(it -> settings.initialStoreBytes(it.sizeBytes(), group.unitBytes()))
        .sum();
  }

  private static long storeBytes(int percent, List<Volume> origins, Pool group) {
    var size = new SizeOrPercent.Percent(percent);
    return origins.stream()
        .mapToLong(it -> SnapshotCowSize.initial(it.sizeBytes(), size, null, group.unitBytes()))
        .sum();
  }

  private int kept(ResolvedPolicy policy) {
    return kept.getOrDefault(policy, 0);
  }

  private static int perOrigin(ResolvedPolicy policy) {
    return policy.settings().snapshot().perOrigin();
  }

  private void reject(ResolvedPolicy policy, Kind kind, String object, long excess, String reason) {
    var setting = new IneffectiveSetting.Setting(IneffectiveSetting.Section.POLICY, policy.id());
    found.add(new IneffectiveSetting(setting, kind, object, excess, reason));
  }
}
