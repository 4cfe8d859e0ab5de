package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.block.StorageException;
import io.lumeo.changes.JobActionResult;
import io.lumeo.configuration.settings.TrashSettings;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Purges expired volumes from one host's trash, and others early when their pool is nearly full.
/// Not thread-safe.
///
/// It runs every few minutes, so a failed purge is recorded only the first time, when its reason
/// changes, and then once a day.
public final class TrashPurger {
  private static final Duration RECORD_EVERY = Duration.ofDays(1);

  /// The usage from which policies' snapshots are purged early.
  private static final double NEARLY_FULL = 0.95;

  private final JobRunContext context;

  /// The failed purges, by UUID.
  private final Map<String, FailedPurge> failedPurges = new HashMap<>();

  /// The result of a failed purge, and when it was recorded.
  private record FailedPurge(JobActionResult result, Instant recordedAt) {
    boolean isRecent(Instant now) {
      return !now.isBefore(recordedAt) && now.isBefore(recordedAt.plus(RECORD_EVERY));
    }
  }

  TrashPurger(JobRunContext context) {
    this.context = context;
  }

  /// The expired volumes in the trash that have no hold.
  public static List<Volume> expired(Inventory inventory, Instant now) {
    return inventory.volumes().stream()
        .filter(volume ->
            VolumeTags.isInTrash(volume.tags())
                && !VolumeTags.isHeld(volume.tags())
                && VolumeTags.trashedUntilIn(volume.tags())
                    .filter(until -> !until.isAfter(now))
                    .isPresent())
        .toList();
  }

  /// Unheld snapshots that policies moved to the trash of nearly full pools, earliest expiry first.
  /// What people deleted is never purged early.
  List<Volume> purgeableEarly(Inventory inventory, Instant now) {
    return inventory.volumes().stream()
        .filter(volume ->
            isOfPolicy(volume, context.configuration().trash(), now)
                && !VolumeTags.isHeld(volume.tags())
                && isNearlyFull(inventory, volume))
        .sorted(
            Comparator.comparing(volume -> VolumeTags.trashedUntilIn(volume.tags()).orElseThrow()))
        .toList();
  }

  /// Whether a policy moved the volume to the trash, so that it may be purged early. Volumes
  /// deleted by users have a longer, guaranteed retention time.
  static boolean isOfPolicy(Volume volume, TrashSettings given, Instant now) {
    var longest = volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT ? given.classic() : given.thin();
    return VolumeTags.isInTrash(volume.tags())
        && VolumeTags.hasPolicy(volume.tags())
        && !SnapshotTags.isModified(volume)
        && VolumeTags.trashedUntilIn(volume.tags())
            .filter(until -> !until.isAfter(now.plus(longest)))
            .isPresent();
  }

  private static boolean isNearlyFull(Inventory inventory, Volume volume) {
    return inventory
        .pool(volume.dataPool())
        .filter(Pool::isThin) // these may well be given out
        .filter(
            pool -> isNearlyFull(pool.rawDataCapacity()) || isNearlyFull(pool.metadataCapacity()))
        .isPresent();
  }

  private static boolean isNearlyFull(@Nullable SpaceUsage usage) {
    return usage != null && usage.ratio() >= NEARLY_FULL;
  }

  /// Purges what has expired, then more, one at a time, while a pool is nearly full.
  JobRunReport run(Inventory inventory, Instant now) throws IOException {
    var report = new JobRunReport();
    var expired = expired(inventory, now);
    var purgeableEarly = purgeableEarly(inventory, now);
    var due = Stream.concat(expired.stream(), purgeableEarly.stream()).map(Volume::uuid);
    failedPurges.keySet().retainAll(due.collect(Collectors.toSet()));
    for (var volume : expired) {
      if (!context.isStopping()) {
        report.add(inventory.nameOf(volume), purge(volume, now));
      }
    }
    var seen =
        expired.isEmpty() || purgeableEarly.isEmpty()
            ? inventory
            : context.system().basicInventory();
    for (var volume : purgeableEarly) {
      // It may have been restored while earlier volumes were purged.
      var current =
          seen.volume(volume.uuid())
              .filter(it -> isOfPolicy(it, context.configuration().trash(), now));
      if (!context.isStopping()
          && !expired.contains(volume)
          && current.isPresent()
          && isNearlyFull(seen, volume)) {
        report.add(inventory.nameOf(volume), purgeEarly(volume, now));
        seen = context.system().basicInventory();
      }
    }
    return report;
  }

  private JobActionResult purge(Volume volume, Instant now) throws IOException {
    var known = failedPurges.get(volume.uuid());
    var change = new Change.Purge(volume.uuid());
    if (known != null && known.isRecent(now) && known.result().equals(obstacle(change))) {
      return known.result();
    }
    return attempt(volume, change, volume.name() + " has expired in the trash", now);
  }

  private JobActionResult purgeEarly(Volume volume, Instant now) throws IOException {
    var known = failedPurges.get(volume.uuid());
    if (known != null && known.isRecent(now)) {
      return known.result();
    }
    var reason = "purging %s early because its pool is nearly full".formatted(volume.name());
    return attempt(volume, new Change.Delete(volume.uuid(), true), reason, now);
  }

  private JobActionResult attempt(Volume volume, Change change, String reason, Instant now)
      throws IOException {
    var name = VolumeTags.trashedNameIn(volume.tags()).orElse(volume.name());
    var intent = context.intent("agent", "trash.purge", volume.uuid()).withName(name);
    var result = context.attempt(intent, change, reason);
    if (result.isSuccess()) {
      failedPurges.remove(volume.uuid());
    } else {
      failedPurges.put(volume.uuid(), new FailedPurge(result, now));
    }
    return result;
  }

  /// Why a purge would still fail, or null. Nothing is changed or recorded.
  private @Nullable JobActionResult obstacle(Change purge) {
    try {
      context.system().plan(purge);
      return null;
    } catch (StorageException failure) {
      return JobActionResult.notStarted(failure);
    }
  }
}
