package io.lumeo.agent.monitoring;

import io.lumeo.agent.runs.BackupScheduler;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.alerts.metrics.StorageMetrics;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.policies.RetentionPlanner;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Converts the state of one policy's backups of one host to alert observations.
///
/// @param begunAt when the policy's backups were first in force on the host
/// @param problems the host's open problems
record BackupMetrics(
    PolicySettings policy,
    BackupSettings settings,
    String host,
    Instant begunAt,
    List<Problem> problems) {
  private static final int MAX_NAMES = 10;

  /// @param inventory what is known of the host, or null
  List<MetricSample> samples(@Nullable Inventory inventory, Instant now) {
    var samples = new ArrayList<MetricSample>();
    samples.add(flag(Metric.BACKUP_FAILED, ProblemCode.BACKUP_FAILED));
    samples.add(flag(Metric.BACKUP_VERIFICATION_FAILED, ProblemCode.BACKUP_VERIFICATION_FAILED));
    samples.add(flag(Metric.BACKUP_OTHER_WRITER, ProblemCode.BACKUP_OTHER_WRITER));
    if (inventory != null) {
      backedUpTo(inventory, now).ifPresent(samples::add);
      samples.add(heldPoolUsage(inventory, now));
    }
    return samples;
  }

  private MetricSample flag(Metric metric, ProblemCode code) {
    var subjects = BackupScheduler.problemSubjects(settings);
    var reasons =
        problems.stream()
            .filter(problem -> problem.code() == code && subjects.contains(problem.subject()))
            .map(Problem::detail)
            .distinct()
            .toList();
    return metric.of(labels(), !reasons.isEmpty()).because(String.join("; ", reasons));
  }

  private Optional<MetricSample> backedUpTo(Inventory inventory, Instant now) {
    var volumes = ResolvedPolicy.of(policy).volumes(host, inventory);
    var overdue =
        volumes.stream()
            .filter(volume -> protectedUntil(volume, now).plus(settings.maximumAge()).isBefore(now))
            .limit(MAX_NAMES)
            .map(volume ->
                inventory.displayNameOf(volume)
                    + VolumeTags.lastBackupIn(volume.tags(), settings.id())
                        .map(time -> " was backed up as of " + time)
                        .orElse(" has no backup"))
            .collect(Collectors.joining("; "));
    return volumes.stream()
        .map(volume -> protectedUntil(volume, now))
        .min(Comparator.naturalOrder())
        .map(oldest ->
            Metric.BACKED_UP_TO_TIMESTAMP_SECONDS
                .of(labels(), StorageMetrics.seconds(oldest))
                .because(overdue));
  }

  /// A volume without a backup counts from when it could first have had one.
  private Instant protectedUntil(Volume volume, Instant now) {
    Predicate<Instant> isPlausible = time -> !Timeline.isInFuture(time, now);
    return VolumeTags.lastBackupIn(volume.tags(), settings.id())
        .filter(isPlausible)
        .or(() ->
            Stream.concat(Stream.of(begunAt), Stream.ofNullable(volume.createdAt()))
                .filter(isPlausible)
                .max(Comparator.naturalOrder()))
        .orElse(Instant.EPOCH);
  }

  /// The usage of the fullest pool with a snapshot that only this destination's holds keep.
  private MetricSample heldPoolUsage(Inventory inventory, Instant now) {
    var own = List.of(settings.id(), settings.baseHold());
    var unheld = new ArrayList<RetentionCandidate>();
    var held = new HashSet<String>();
    for (var snapshot : VolumeSelection.snapshots(inventory, Set.of())) {
      var holds = new TreeSet<>(snapshot.holds());
      if (own.stream().anyMatch(holds::contains)) {
        held.add(snapshot.uuid());
      }
      holds.removeIf(hold -> BackupSettings.isOf(policy.id(), hold));
      unheld.add(snapshot.withHolds(holds));
    }
    return RetentionPlanner.plan(unheld, policy.retention(), now).deletions().stream()
        .filter(snapshot -> held.contains(snapshot.uuid()))
        .flatMap(snapshot ->
            inventory
                .volume(snapshot.uuid())
                .flatMap(volume -> inventory.pool(volume.dataPool()))
                .stream())
        .max(Comparator.comparingDouble(pool -> pool.dataCapacity().ratio()))
        .map(pool ->
            Metric.BACKUP_HOLDS_POOL_USED_RATIO
                .of(labels(), pool.dataCapacity().ratio())
                .because("in pool " + inventory.nameOf(pool)))
        .orElse(Metric.BACKUP_HOLDS_POOL_USED_RATIO.of(labels(), 0));
  }

  private Map<String, String> labels() {
    return Map.of("host", host, "policy", policy.id(), "target", settings.name());
  }
}
