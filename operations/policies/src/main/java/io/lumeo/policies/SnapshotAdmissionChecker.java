package io.lumeo.policies;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.policies.AdmissionDecision.Admitted;
import io.lumeo.policies.AdmissionDecision.DeleteFirst;
import io.lumeo.policies.AdmissionDecision.Refused;
import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Admission checks that predict whether creating a snapshot would be refused or go wrong.
public final class SnapshotAdmissionChecker {
  private SnapshotAdmissionChecker() {}

  /// Checks whether the pool's health and [limits][io.lumeo.storage.PoolTraits.SnapshotLimits]
  /// allow a new thin snapshot or volume.
  public static AdmissionDecision checkThin(Pool pool) {
    if (blocksChanges(pool.health())) {
      return new Refused(
          Message.of("cannot create a snapshot in %s: %s", nameOf(pool), pool.health().reason()),
          List.of(Message.of("set the pool to read-write first")));
    }
    var limits = pool.traits().snapshotLimits();
    if (limits == null) {
      return new Admitted();
    }
    var threshold = thresholdPercent(pool);
    if (isDataOverThreshold(pool)) {
      return overThreshold(Message.of("data"), pool, pool.data(), threshold, limits.enforcer());
    }
    var metadata = pool.metadata();
    if (metadata == null) {
      return new Admitted();
    }
    if (isOver(metadata, threshold)) {
      return overThreshold(Message.of("metadata"), pool, metadata, threshold, limits.enforcer());
    }
    var share = ByteMath.percent(metadata.sizeBytes(), limits.metadataFreePercent());
    var needed = Math.min(limits.metadataFreeBytes(), share);
    if (metadata.freeBytes() < needed) {
      return new Refused(
          Message.of(
              "%s has %s of metadata free, but %s requires %s to create a snapshot",
              nameOf(pool),
              HumanFormat.bytes(metadata.freeBytes()),
              limits.enforcer(),
              HumanFormat.bytes(needed)),
          List.of(Message.of("extend the pool's metadata"), Message.of("delete snapshots")));
    }
    return new Admitted();
  }

  /// Returns whether data usage, rather than metadata usage, makes [#checkThin] reject a writable
  /// pool.
  public static boolean isDataOverThreshold(Pool pool) {
    return isOver(pool.data(), thresholdPercent(pool));
  }

  /// Returns a pool's name in a sentence, like [HumanFormat#pool].
  public static Message nameOf(Pool pool) {
    return pool.name().equals("pool") ? Message.of("the pool") : Message.of("pool %s", pool.name());
  }

  private static int thresholdPercent(Pool pool) {
    var autoExtend = pool.autoExtend();
    return autoExtend == null ? 100 : autoExtend.thresholdPercent();
  }

  private static boolean blocksChanges(HealthStatus health) {
    return switch (health.state()) {
      case OK, UNKNOWN, WARNING, DEGRADED -> false;
      case OUT_OF_SPACE, READ_ONLY, INVALID, FAILED -> true;
    };
  }

  private static boolean isOver(SpaceUsage usage, int percent) {
    return usage.usedBytes() > ByteMath.percent(usage.sizeBytes(), percent);
  }

  private static Refused overThreshold(
      Message resource, Pool pool, SpaceUsage usage, int threshold, String enforcer) {
    return new Refused(
        Message.of(
            "%s's %s is %s full, above the %d %% auto-extend threshold of %s, so %s rejects new snapshots",
            nameOf(pool),
            resource,
            HumanFormat.percent(usage.ratio()),
            threshold,
            enforcer,
            enforcer),
        List.of(
            Message.of("extend the pool's %s", resource),
            Message.of("delete snapshots"),
            Message.of("raise the threshold")));
  }

  /// Checks the policy's minimum free space. Call it again after each deletion, since only then is
  /// the freed space known.
  ///
  /// @param trashed the pool's snapshots in the trash; they are deleted before live ones
  /// @param snapshots all snapshots of the volume; only unused ones owned by `policy` are proposed
  ///   for deletion
  public static AdmissionDecision checkMinimumFree(
      SpaceUsage usage,
      MinFreeSpaceRule rule,
      Collection<RetentionCandidate> trashed,
      Collection<RetentionCandidate> snapshots,
      RetentionPolicy policy,
      Instant now) {
    var wanted = rule.free().toBytes(usage.sizeBytes());
    if (usage.freeBytes() >= wanted) {
      return new Admitted();
    }
    var reason =
        Message.of(
            "%s is free, but the policy requires %s",
            HumanFormat.bytes(usage.freeBytes()), rule.free().format());
    if (rule.action() == MinFreeSpaceRule.Action.REFUSE) {
      return new Refused(
          reason, List.of(Message.of("extend the pool"), Message.of("delete snapshots")));
    }
    var gone = oldestInTrash(trashed, policy);
    if (gone != null) {
      return new DeleteFirst(
          gone, Message.of("%s; %s is already in the trash", reason, gone.name()));
    }
    var oldest = oldestDeletable(snapshots, policy, now);
    return oldest == null
        ? new Refused(
            Message.of("%s, and no snapshot can be deleted", reason),
            List.of(Message.of("extend the pool"), Message.of("release holds, or lower minKeep")))
        : new DeleteFirst(
            oldest, Message.of("%s; %s is the oldest deletable snapshot", reason, oldest.name()));
  }

  private static @Nullable RetentionCandidate oldestInTrash(
      Collection<RetentionCandidate> trashed, RetentionPolicy policy) {
    return trashed.stream()
        .filter(snapshot -> policy.id().equals(snapshot.owner()) && snapshot.createdAt() != null)
        .filter(RetentionCandidate::isDispensable)
        .min(Comparator.comparing(SnapshotAdmissionChecker::createdAt))
        .orElse(null);
  }

  private static @Nullable RetentionCandidate oldestDeletable(
      Collection<RetentionCandidate> snapshots, RetentionPolicy policy, Instant now) {
    var own =
        snapshots.stream()
            .filter(snapshot -> policy.id().equals(snapshot.owner()))
            .filter(snapshot -> isPast(snapshot, now) && snapshot.isReliable())
            .sorted(Comparator.comparing(SnapshotAdmissionChecker::createdAt))
            .toList();
    var lastIntact = RetentionCandidate.lastIntact(own.reversed());
    return own.size() <= policy.minimum()
        ? null
        : own.stream()
            .filter(snapshot -> lastIntact.filter(snapshot::equals).isEmpty())
            .filter(RetentionCandidate::isDispensable)
            .findFirst()
            .orElse(null);
  }

  private static boolean isPast(RetentionCandidate snapshot, Instant now) {
    var created = snapshot.createdAt();
    return created != null && !created.isAfter(now);
  }

  private static Instant createdAt(RetentionCandidate snapshot) {
    return Objects.requireNonNull(snapshot.createdAt());
  }

  /// Checks whether a volume group has space for the store of another classic snapshot.
  ///
  /// @param storeBytes the size of the new store
  /// @param group the volume group's usage
  /// @param reserve the space to leave free in the volume group
  public static AdmissionDecision checkClassic(
      long storeBytes, SpaceUsage group, SizeOrPercent reserve) {
    var left = group.freeBytes() - storeBytes;
    var kept = reserve.toBytes(group.sizeBytes());
    if (left < kept) {
      return new Refused(
          Message.of(
              "a store of %s would leave %s free in the volume group, less than the reserve of %s",
              HumanFormat.bytes(storeBytes),
              HumanFormat.bytes(Math.max(0, left)),
              reserve.format()),
          List.of(
              Message.of("add a device of %s or more", HumanFormat.requiredBytes(kept - left)),
              Message.of("lower snapshot.store or retention.minKeep")));
    }
    return new Admitted();
  }

  /// Returns why a volume cannot be extended online, or null. No LVM version resizes an active
  /// volume that has classic snapshots.
  public static @Nullable String obstacleToGrowth(Inventory inventory, Volume volume) {
    if (!volume.active()) {
      return null;
    }
    var classic =
        inventory.snapshotsOf(volume.uuid()).stream()
            .filter(snapshot -> snapshot.kind() == Volume.Kind.CLASSIC_SNAPSHOT)
            .map(Volume::name)
            .toList();
    return classic.isEmpty()
        ? null
        : "LVM does not extend %s while it is active and has classic snapshots; delete %s first"
            .formatted(volume.name(), String.join(", ", classic));
  }
}
