package io.lumeo.agent.monitoring;

import static io.lumeo.alerts.metrics.StorageMetrics.seconds;

import io.lumeo.agent.JobRunHistory;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.ProblemStore;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.agent.runs.RetentionRun;
import io.lumeo.agent.runs.SnapshotCopyStatus;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.alerts.metrics.StorageMetrics;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Converts the run history of one host's policies to alert observations.
///
/// @param runs which runs were made, and how they ended
record PolicyMetrics(JobRunHistory runs, Configuration configuration) {
  /// How long a run may take before it is overdue.
  static final Duration GRACE = Duration.ofMinutes(10);

  /// How long a policy that no longer selects anything on a host counts as overdue. Its volumes may
  /// be gone by mistake; after this it is taken as intended.
  private static final Duration MISSED_FOR = Duration.ofDays(7);

  /// One policy on one host.
  ///
  /// @param begunAt when it was first in force there
  /// @param lastSuccess of its snapshots, or null if there was none yet
  /// @param lastVerified null if there was none yet
  /// @param snapshots how many it keeps
  /// @param copies how far those on other hosts are
  record PolicyState(
      PolicySettings policy,
      Instant begunAt,
      @Nullable Instant lastSuccess,
      @Nullable Instant lastVerified,
      Instant overdueAt,
      int snapshots,
      List<SnapshotCopyStatus> copies) {
    boolean isOverdue(Instant now) {
      return now.isAfter(overdueAt);
    }
  }

  /// The status of each active policy on a host, and of copies from other hosts. Copies are kept
  /// and verified like snapshots, but are never overdue.
  ///
  /// @param inventory what is known of the host, or null
  List<PolicyState> states(String host, @Nullable Inventory inventory, Instant now) {
    return configuration.policies().stream()
        .filter(PolicySettings::enabled)
        .flatMap(policy ->
            Stream.concat(
                state(policy, host, inventory).stream(),
                inventory == null ? Stream.of() : copiesOn(policy, inventory, now)))
        .filter(state -> !hasLeft(state, host, now))
        .toList();
  }

  private boolean hasLeft(PolicyState state, String host, Instant now) {
    return runs.selected(RecurringHostJob.snapshot(state.policy().id()), host)
            .equals(OptionalInt.of(0))
        && state.isOverdue(now.minus(MISSED_FOR));
  }

  private Optional<PolicyState> state(
      PolicySettings policy, String host, @Nullable Inventory inventory) {
    var task = RecurringHostJob.snapshot(policy.id());
    return runs.firstSeen(task, host)
        .map(begunAt -> {
          var last = runs.lastSuccess(task, host).map(JobRunRecord::begunAt);
          var timetable = policy.timetable().of(policy.id());
          return new PolicyState(
              policy,
              begunAt,
              last.orElse(null),
              lastVerified(policy.id(), host),
              timetable.overdueAt(last.orElse(begunAt), GRACE),
              inventory == null ? 0 : (int) snapshots(policy.id(), inventory).count(),
              SnapshotCopyStatus.of(runs, policy, host));
        });
  }

  private Stream<PolicyState> copiesOn(PolicySettings policy, Inventory inventory, Instant now) {
    return policy.copies().stream()
        .filter(copies -> copies.to().equals(inventory.system()))
        .flatMap(copies -> state(policy.of(copies), inventory, now).stream());
  }

  private Optional<PolicyState> state(PolicySettings ofCopies, Inventory inventory, Instant now) {
    var host = inventory.system();
    var verification = RecurringHostJob.verification(ofCopies.id());
    return snapshots(ofCopies.id(), inventory)
        .map(Volume::createdAt)
        .flatMap(Stream::ofNullable)
        .filter(created -> !Timeline.isInFuture(created, now))
        .max(Comparator.naturalOrder())
        .map(newest ->
            new PolicyState(
                ofCopies,
                runs.firstSeen(verification, host).orElse(now),
                newest,
                lastVerified(ofCopies.id(), host),
                Instant.MAX,
                (int) snapshots(ofCopies.id(), inventory).count(),
                List.of()));
  }

  private @Nullable Instant lastVerified(String policy, String host) {
    return runs.lastSuccess(RecurringHostJob.verification(policy), host)
        .flatMap(JobRunRecord::end)
        .map(JobRunRecord.End::at)
        .orElse(null);
  }

  private static Stream<Volume> snapshots(String policy, Inventory inventory) {
    return inventory.volumes().stream()
        .filter(volume -> {
          var run = SnapshotTags.run(volume.tags());
          return run != null
              && run.policy().equals(policy)
              && !VolumeTags.isIncompleteCopy(volume.tags())
              && !VolumeTags.isInTrash(volume.tags());
        });
  }

  /// The policy metrics of a host.
  ///
  /// @param problems the host's open problems
  List<MetricSample> of(
      String host, @Nullable Inventory inventory, List<Problem> problems, Instant now) {
    var seen = new ArrayList<MetricSample>();
    for (var state : states(host, inventory, now)) {
      seen.addAll(of(host, state, problems, now));
      for (var backups : state.policy().backups()) {
        var begunAt =
            runs.firstSeen(
                    new RecurringHostJob(RecurringHostJob.Kind.BACKUP_VERIFICATION, backups.id()),
                    host)
                .orElse(state.begunAt());
        seen.addAll(
            new BackupMetrics(state.policy(), backups, host, begunAt, problems)
                .samples(inventory, now));
      }
    }
    if (inventory != null) {
      for (var left :
          RetentionRun.orphanedSnapshots(inventory, configuration.policyIds()).entrySet()) {
        var labels = Map.of("host", host, "policy", left.getKey());
        seen.add(Metric.SNAPSHOTS_LEFT_BEHIND.of(labels, left.getValue().size()));
      }
    }
    return seen;
  }

  private List<MetricSample> of(
      String host, PolicyState state, List<Problem> problems, Instant now) {
    var id = state.policy().id();
    var labels = Map.of("host", host, "policy", id);
    var seen = new ArrayList<MetricSample>();
    seen.add(Metric.POLICY_OVERDUE.of(labels, state.isOverdue(now)));
    if (state.lastSuccess() != null) {
      seen.add(
          Metric.POLICY_LAST_SUCCESS_TIMESTAMP_SECONDS.of(labels, seconds(state.lastSuccess())));
    }
    var failed =
        runs.lastEnded(RecurringHostJob.snapshot(id), host).filter(run -> !run.succeeded());
    var failure = reason(problems, ProblemCode.SNAPSHOT_RUN_FAILED, id).orElse("");
    seen.add(Metric.POLICY_FAILED.of(labels, failed.isPresent()).because(failure));
    if (state.policy().verification().isPresent()) {
      var verified = Objects.requireNonNullElse(state.lastVerified(), state.begunAt());
      seen.add(Metric.VERIFY_LAST_SUCCESS_TIMESTAMP_SECONDS.of(labels, seconds(verified)));
      seen.add(Metric.VERIFICATION_FAILED.of(labels, hasFailedToVerify(id, host)));
    }
    seen.add(Metric.POLICY_SNAPSHOTS.of(labels, state.snapshots()));
    var uncleaned =
        reason(problems, ProblemCode.SNAPSHOT_CLEAN_UP_FAILED, id, ProblemStore.trashOf(id));
    seen.add(flag(Metric.CLEANUP_FAILED, labels, uncleaned));
    for (var copies : state.copies()) {
      var route = Map.of("host", copies.from(), "policy", id, "target", copies.copies().to());
      var upTo = Objects.requireNonNullElse(copies.upTo(), copies.begunAt());
      var uncopied = reason(problems, ProblemCode.COPY_FAILED, copies.copies().id());
      seen.add(Metric.COPIED_UP_TO_TIMESTAMP_SECONDS.of(route, seconds(upTo)));
      seen.add(flag(Metric.COPY_FAILED, route, uncopied));
    }
    for (var count : runs.counts(RecurringHostJob.snapshot(id), host).entrySet()) {
      var result =
          StorageMetrics.with(labels, "result", count.getKey().name().toLowerCase(Locale.ROOT));
      seen.add(Metric.POLICY_RUNS_TOTAL.of(result, count.getValue().doubleValue()));
    }
    return seen;
  }

  /// The reason of the first problem of a kind with one of these objects.
  private static Optional<String> reason(
      List<Problem> problems, ProblemCode kind, String... objects) {
    return problems.stream()
        .filter(problem -> problem.code() == kind && List.of(objects).contains(problem.subject()))
        .map(Problem::detail)
        .findFirst();
  }

  private static MetricSample flag(
      Metric metric, Map<String, String> labels, Optional<String> reason) {
    return metric.of(labels, reason.isPresent()).because(reason.orElse(""));
  }

  /// Whether the latest run did not do all it was for. A run that found nothing verifiable is
  /// neither a failure nor a success.
  private boolean hasFailedToVerify(String policy, String host) {
    return runs.lastEnded(RecurringHostJob.verification(policy), host)
        .flatMap(JobRunRecord::end)
        .map(JobRunRecord.End::result)
        .filter(
            result -> result != JobRunRecord.Result.DONE && result != JobRunRecord.Result.REFUSED)
        .isPresent();
  }

  /// How many volumes each active policy selects on all hosts. Zero is not reported until every
  /// host it may match was polled.
  List<MetricSample> selections(List<HostSettings> hosts) {
    var seen = new ArrayList<MetricSample>();
    for (var policy : configuration.policies().stream().filter(PolicySettings::enabled).toList()) {
      var volumes = 0;
      var isKnown = true;
      for (var host : hosts.stream().map(HostSettings::name).toList()) {
        var selected = runs.selected(RecurringHostJob.snapshot(policy.id()), host);
        volumes += selected.orElse(0);
        isKnown &= selected.isPresent() || !mayMatch(policy, host);
      }
      if (volumes > 0 || isKnown) {
        seen.add(Metric.POLICY_VOLUMES.of(Map.of("policy", policy.id()), (double) volumes));
      }
    }
    return seen;
  }

  private static boolean mayMatch(PolicySettings policy, String host) {
    return policy.volumes().stream().anyMatch(selector -> selector.host().matches(host));
  }
}
