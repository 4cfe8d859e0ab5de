package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunHistory;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.state.StateDatabase;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The status of a policy across all hosts, from the run history, for the command line and REST.
///
/// @param volumes the number of volumes selected at the last evaluation; null if there was none
/// @param lastRun the latest run on any host, or null
public record PolicyStatus(
    @Nullable Integer volumes,
    @Nullable LastRun lastRun,
    List<SnapshotCopyStatus> copies,
    List<BackupStatus> backups) {
  /// The status of a policy that has no history.
  public static final PolicyStatus NONE = new PolicyStatus(null, null, List.of(), List.of());

  /// The outcome of the last run.
  ///
  /// @param result null while the run is in progress
  /// @param reason a summary or error message; null while the run is in progress
  public record LastRun(
      Instant at, JobRunRecord.@Nullable Result result, @Nullable String reason, String system) {
    private static LastRun of(JobRunRecord run) {
      return new LastRun(
          run.begunAt(),
          run.end().map(JobRunRecord.End::result).orElse(null),
          run.end().map(JobRunRecord.End::detail).orElse(null),
          run.host());
    }
  }

  public static PolicyStatus of(
      StateDatabase state, Configuration configuration, PolicySettings policy) {
    var runs = JobRunHistory.view(state);
    var task = RecurringHostJob.snapshot(policy.id());
    var hosts = configuration.hosts().stream().map(HostSettings::name).toList();
    return new PolicyStatus(
        hosts.stream()
            .flatMap(host -> runs.selected(task, host).stream().boxed())
            .reduce(Integer::sum)
            .orElse(null),
        hosts.stream()
            .flatMap(host -> runs.last(task, host).stream())
            .max(Comparator.comparing(JobRunRecord::begunAt))
            .map(LastRun::of)
            .orElse(null),
        hosts.stream().flatMap(host -> SnapshotCopyStatus.of(runs, policy, host).stream()).toList(),
        policy.backups().stream()
            .map(settings -> BackupStatus.of(state, hosts, settings))
            .toList());
  }

  /// Up to when all copies are complete; empty if there are none, or one has nothing yet.
  public Optional<Instant> copiedUpTo() {
    var times = copies.stream().flatMap(copy -> Stream.ofNullable(copy.upTo())).toList();
    return times.size() < copies.size()
        ? Optional.empty()
        : times.stream().min(Comparator.naturalOrder());
  }
}
