package io.lumeo.agent.runs;

import io.lumeo.agent.ChangeService;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.Intent;
import io.lumeo.agent.Ledger;
import io.lumeo.agent.RunHistory;
import io.lumeo.agent.RunRecord;
import io.lumeo.agent.Task;
import io.lumeo.agent.TimeSource;
import io.lumeo.audit.AuditResult;
import io.lumeo.configuration.TrimSettings;
import io.lumeo.configuration.VerificationSettings;
import io.lumeo.policies.Timetable;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.BooleanSupplier;

/// Runs one host's slow scheduled tasks: verifications and trims. For one thread, separate from
/// that of [SnapshotScheduler].
public final class ScheduledMaintenance {
  /// How long after its due time a snapshot may still be in progress.
  private static final Duration SNAPSHOT_GRACE = Duration.ofMinutes(10);

  private final HostSetup host;
  private final Ledger ledger;
  private final RunHistory history;
  private final TimeSource time;
  private final BooleanSupplier stopping;
  private final DueRuns dueRuns;
  private final VerificationRun verification;
  private final TrimRun trim;

  /// @param inspected the shared set of snapshots under verification
  /// @param stopping whether the agent is about to end: then what takes long is cut
  public ScheduledMaintenance(
      HostSetup host,
      ChangeService changes,
      Ledger ledger,
      RunHistory history,
      TimeSource time,
      Set<String> inspected,
      BooleanSupplier stopping) {
    this.host = host;
    this.ledger = ledger;
    this.history = history;
    this.time = time;
    this.stopping = stopping;
    this.dueRuns = new DueRuns(history, ledger);
    this.verification = new VerificationRun(ledger, inspected);
    this.trim = new TrimRun(changes, time, stopping);
  }

  /// Does what is due.
  ///
  /// @return when the next is due
  /// @throws StorageFailure if the host cannot be looked at; what is due stays due
  /// @throws IOException if something cannot be recorded
  public Instant round(List<ResolvedPolicy> policies, List<TrimSettings> trims)
      throws StorageFailure, IOException, InterruptedException {
    giveUpInterrupted();
    var next = Instant.MAX;
    var verified =
        policies.stream()
            .filter(
                terms -> terms.settings().enabled() && terms.settings().verification().isPresent())
            .toList();
    if (verified.isEmpty() && trims.isEmpty()) {
      return next;
    }
    var inventory = host.system().inventory();
    for (var terms : verified) {
      next = earlier(next, verify(terms, terms.settings().verification().get(), inventory));
    }
    for (var settings : trims) {
      next = earlier(next, trim(settings, inventory));
    }
    return next;
  }

  private static Instant earlier(Instant one, Instant other) {
    return one.isBefore(other) ? one : other;
  }

  /// Interrupted verifications and trims need no resuming; the next run is as good.
  private void giveUpInterrupted() throws IOException {
    for (var run : history.underWay(host.name())) {
      switch (run.task().kind()) {
        case VERIFICATION, TRIM -> {
          ledger.note(
              Intent.scheduled("agent", "run.interrupted", host.name(), run.task().toString()),
              AuditResult.FAILED,
              "the run of %s was interrupted".formatted(run.scheduledAt()));
          end(run, RunRecord.Result.INTERRUPTED, "it was interrupted");
        }
        case SNAPSHOT, RETENTION, COPY -> {
          // SnapshotScheduler and Replicator handle these.
        }
      }
    }
  }

  private Instant verify(ResolvedPolicy terms, VerificationSettings settings, Inventory inventory)
      throws StorageFailure, IOException, InterruptedException {
    var task = Task.verification(terms.id());
    var volumes = terms.volumes(host.name(), inventory);
    if (!volumes.isEmpty()) {
      history.handledUpTo(
          task, host.name(), time.instant()); // its schedule begins now at the latest
    }
    var due =
        due(
            task,
            terms.actor(),
            settings.timetable().of(terms.id()),
            toVerify(terms, inventory, volumes));
    if (due.run().isPresent()) {
      var deadline = new Deadline(time, settings.deadline(), stopping);
      var report = verification.run(host, terms, settings, due.volumes(), deadline);
      end(due.run().get(), result(report), report.detail());
    }
    return due.lookAgainAt();
  }

  /// The volumes that have snapshots or should have. A volume newer than the policy's last run, or
  /// whose policy has not run yet, needs none. For copies: the source volumes that have any.
  private SortedSet<String> toVerify(
      ResolvedPolicy terms, Inventory inventory, List<Volume> volumes) {
    if (terms.isOfCopies()) {
      return terms.ownVolumes(inventory);
    }
    var made = terms.timetable().newestDue(time.instant().minus(SNAPSHOT_GRACE));
    var hasRun =
        history.firstSeen(Task.snapshot(terms.id()), host.name()).filter(made::isBefore).isEmpty();
    return VolumeSelection.uuids(
        volumes.stream()
            .filter(volume ->
                (hasRun && !isYounger(volume, made))
                    || VerificationRun.newest(inventory, terms, volume.uuid()).isPresent())
            .toList());
  }

  private static boolean isYounger(Volume volume, Instant made) {
    var created = volume.createdAt();
    return created != null && created.isAfter(made);
  }

  /// A verification cancelled by shutdown says nothing about any snapshot.
  private RunRecord.Result result(RunReport report) {
    return report.result() != RunRecord.Result.DONE && stopping.getAsBoolean()
        ? RunRecord.Result.INTERRUPTED
        : report.result();
  }

  private Instant trim(TrimSettings settings, Inventory inventory)
      throws StorageFailure, IOException {
    var due =
        due(
            Task.trim(settings.name()),
            "trim:" + settings.name(),
            settings.timetable().of(settings.name()),
            VolumeSelection.uuids(TrimRun.volumes(settings, host.name(), inventory)));
    if (due.run().isPresent()) {
      var gain = trim.run(host, settings, due.volumes());
      end(due.run().get(), gain.report().result(), gain.detail());
    }
    return due.lookAgainAt();
  }

  private DueRuns.Due due(Task task, String actor, Timetable timetable, SortedSet<String> volumes)
      throws IOException {
    return volumes.isEmpty()
        ? new DueRuns.Due(Optional.empty(), volumes, Instant.MAX)
        : dueRuns.ask(task, host.name(), actor, timetable, volumes, time.instant());
  }

  private void end(RunRecord run, RunRecord.Result result, String detail) {
    history.end(run, new RunRecord.End(time.instant(), result, detail));
  }
}
