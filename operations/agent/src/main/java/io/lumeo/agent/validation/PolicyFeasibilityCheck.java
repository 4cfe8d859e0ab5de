package io.lumeo.agent.validation;

import io.lumeo.agent.runs.AutoExtendCandidate;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.SnapshotSettings;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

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
        checkTransfers(policy, inventory.nameOf(origin));
        checkGrowth(policy, inventory, origin);
      }
    }
    // The space for a count that is rejected anyway would only distract.
    var allowed = new LinkedHashMap<Volume, List<ResolvedPolicy>>();
    classic.forEach((origin, policies) -> {
      if (checkCount(inventory.nameOf(origin), policies)) {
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
          "'%s' is not thin; set snapshot.kind to 'auto', or list the volume under 'except'"
              .formatted(name));
    } else if (kind == SnapshotSettings.Kind.CLASSIC
        && volume.supports(StorageCapability.THIN_SNAPSHOT)) {
      reject(
          policy,
          "'%s' is thin and takes no classic snapshots; set snapshot.kind to 'auto'"
              .formatted(name));
    }
  }

  private void checkTransfers(ResolvedPolicy policy, String name) {
    if (!policy.settings().copies().isEmpty() || !policy.settings().backups().isEmpty()) {
      reject(
          policy,
          "'%s' is not thin, and classic snapshots cannot be replicated or backed up; give it a policy without copies and backups, or move its data to a thin volume"
              .formatted(name));
    }
  }

  private void checkGrowth(ResolvedPolicy policy, Inventory inventory, Volume origin) {
    if (policy.settings().snapshot().onOriginGrowth().isPresent()) {
      return;
    }
    growthRule(inventory, origin)
        .ifPresent(rule ->
            reject(
                policy,
                "LVM cannot extend '%s' for growth rule '%s' while it has classic snapshots; set the policy's snapshot.onOriginGrowth (--on-origin-growth) to 'delete' to give up the snapshots when the volume must grow, or to 'keep' to let the volume fill up"
                    .formatted(inventory.nameOf(origin), rule.name())));
  }

  /// A volume that is not mounted now may be later, so its mount point is not compared.
  private Optional<GrowthSettings> growthRule(Inventory inventory, Volume volume) {
    var mounts =
        volume.fileSystem() == null ? List.<String>of() : volume.fileSystem().mountPoints();
    return configuration.growth().stream()
        .filter(rule ->
            rule.host().matches(inventory.system())
                && rule.target() instanceof GrowthSettings.VolumeTarget target
                && target.glob().matchesPath(inventory.nameOf(volume))
                && (mounts.isEmpty()
                    || target.mountPoint().stream().allMatch(it -> mounts.contains(it.toString()))))
        .findFirst();
  }

  /// The snapshots of all policies slow the same writes, so they count together, against the
  /// highest of their limits. Each policy also rotates within its own.
  private boolean checkCount(String name, List<ResolvedPolicy> policies) {
    var before = found.size();
    for (var policy : policies) {
      if (kept(policy) > perOrigin(policy)) {
        rejectCount(policy, "it keeps", kept(policy), name, perOrigin(policy));
      }
    }
    var total = policies.stream().mapToInt(this::kept).sum();
    var limit = policies.stream().mapToInt(PolicyFeasibilityCheck::perOrigin).max().orElseThrow();
    if (found.size() == before && total > limit) {
      var ids = policies.stream().map(ResolvedPolicy::id).collect(Collectors.joining(" and "));
      rejectCount(policies.getLast(), "policies %s keep".formatted(ids), total, name, limit);
    }
    return found.size() == before;
  }

  private void rejectCount(ResolvedPolicy policy, String who, int count, String name, int limit) {
    reject(
        policy,
        "%s up to %d classic snapshots of '%s' (%s), but snapshot.perOrigin is %d, because each one adds a copy to the first write of a block; keep fewer (--keep), raise snapshot.perOrigin (--per-origin), or use a thin volume"
            .formatted(who, count, name, String.join(", ", policy.retention().describe()), limit));
  }

  /// The stores that do not exist yet must fit at their initial size. A policy that is at its
  /// minimum cannot delete first, so it needs one more.
  private void checkSpace(
      Inventory inventory, Pool group, Map<Volume, List<ResolvedPolicy>> classic) {
    var missing = new LinkedHashMap<ResolvedPolicy, Long>();
    classic.forEach((origin, policies) -> {
      if (origin.pool().equals(group.uuid())) {
        for (var policy : policies) {
          var stores = Math.max(kept(policy), policy.retention().minimum() + 1);
          var existing =
              inventory.snapshotsOf(origin.uuid()).stream()
                  .filter(it -> policy.id().equals(VolumeSelection.facts(it).owner()))
                  .filter(it -> !VolumeTags.isHeld(it.tags()))
                  .count();
          if (existing < stores) {
            var bytes =
                policy
                    .settings()
                    .snapshot()
                    .initialStoreBytes(origin.sizeBytes(), group.unitBytes());
            missing.merge(policy, (stores - existing) * bytes, Long::sum);
          }
        }
      }
    });
    var needed = missing.values().stream().mapToLong(bytes -> bytes).sum();
    var reserve = AutoExtendCandidate.MIN_RESERVE;
    var available =
        Math.max(0, group.data().freeBytes() - reserve.toBytes(group.data().sizeBytes()));
    if (needed > available) {
      reject(
          missing.lastEntry().getKey(),
          "the stores of the classic snapshots to be kept need %s more in volume group %s, which has %s free beyond its reserve of %s; keep fewer (--keep), lower snapshot.store (--store), or add a device"
              .formatted(
                  HumanFormat.approximateBytes(needed),
                  group.name(),
                  HumanFormat.approximateBytes(available),
                  reserve.format()));
    }
  }

  private int kept(ResolvedPolicy policy) {
    return kept.getOrDefault(policy, 0);
  }

  private static int perOrigin(ResolvedPolicy policy) {
    return policy.settings().snapshot().perOrigin();
  }

  private void reject(ResolvedPolicy policy, String reason) {
    found.add(new IneffectiveSetting("policy '%s'".formatted(policy.id()), reason, true));
  }
}
