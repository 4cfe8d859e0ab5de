package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.block.StorageException;
import io.lumeo.changes.JobActionResult;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.settings.SnapshotCopySettings;
import io.lumeo.copies.CopyChecksumVerifier;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/// Compares one policy's copies with their source snapshots on the schedule of its `comparison`,
/// and with their recorded checksums if their pool has none of its own. It runs on the thread of
/// the [SnapshotReplicator], so it never overlaps with a copy.
///
/// @param context of the host that has the snapshots
record ScheduledSnapshotCopyComparison(
    JobRunContext context, ResolvedPolicy policy, SnapshotCopySettings settings) {

  /// Runs the comparison if it is due.
  ///
  /// @return when the next one is due, or now if this one ran: diverged copies must be replaced
  Instant runIfDue(
      SnapshotCopyRun copies, Inventory here, SnapshotCopyTarget there, ProgressMonitor progress)
      throws IOException {
    var timetable = settings.comparisonSchedule(there.pool().lacksChecksums()).orElse(null);
    if (timetable == null) {
      return Instant.MAX;
    }
    for (var run : context.history().inProgress(context.name())) {
      if (run.task().equals(task())) {
        context.end(run, JobRunRecord.Result.INTERRUPTED, "the comparison was interrupted");
      }
    }
    var due = context.beginDue(task(), policy.actor(), timetable.of(settings.id()));
    if (due.run().isEmpty()) {
      return due.next();
    }
    var report = new JobRunReport();
    for (var snapshot : oneCopiedPerVolume(here, there)) {
      var name = here.displayNameOf(snapshot);
      try {
        report.add(
            name,
            new JobActionResult.Done(
                PlanOutcome.Result.DONE,
                copies.compare(context.host(), snapshot, name, there, progress)));
      } catch (StorageException.Damaged diverged) {
        // The comparison itself has worked. The tags on the copies keep the alert firing.
        report.add(name, new JobActionResult.Done(PlanOutcome.Result.DONE, diverged.getMessage()));
      } catch (StorageException failure) {
        report.add(name, JobActionResult.notStarted(failure));
      }
    }
    if (there.pool().lacksChecksums()) {
      compareWithChecksums(copies, here, there, report, progress);
    }
    context.end(
        due.run().get(),
        progress.isCancelled() ? JobRunRecord.Result.INTERRUPTED : report.result(),
        report.detail());
    return context.now();
  }

  /// This also covers the copies whose source snapshots have expired.
  private void compareWithChecksums(
      SnapshotCopyRun copies,
      Inventory here,
      SnapshotCopyTarget there,
      JobRunReport report,
      ProgressMonitor progress) {
    try {
      SnapshotCopyRun.checkReadable(there.host());
      var system = there.host().system();
      var inventory = system.basicInventory();
      var own = inventory.volumes().stream().filter(this::isOwn).toList();
      var verifier =
          new CopyChecksumVerifier(
              system, inventory, context.catalog().directory(), copies.applier(), progress);
      // The marks on damaged copies keep the alert firing.
      verifier
          .sweep(
              own, copy -> VolumeTags.copySourceIn(copy.tags()).flatMap(here::volume).isPresent())
          .forEach((copy, damage) ->
              report.add(
                  inventory.distinctNameOf(copy),
                  new JobActionResult.Done(PlanOutcome.Result.DONE, damage)));
    } catch (StorageException failure) {
      report.add(there.host().name(), JobActionResult.notStarted(failure));
    }
  }

  /// The problems to report: diverged copies, and a comparison that could not finish.
  List<String> problems(SnapshotCopyTarget there) {
    var problems = new ArrayList<String>();
    var diverged =
        there.inventory().volumes().stream()
            .filter(this::isDiverged)
            .map(copy -> there.inventory().distinctNameOf(copy))
            .toList();
    if (!diverged.isEmpty()) {
      problems.add(SnapshotCopyRun.divergence(there, diverged));
    }
    settings
        .comparisonSchedule(there.pool().lacksChecksums())
        .flatMap(_ -> context.history().lastEnded(task(), context.name()))
        .flatMap(JobRunRecord::end)
        .filter(end -> end.result() != JobRunRecord.Result.DONE)
        .ifPresent(
            end -> problems.add("the last comparison did not finish: %s".formatted(end.detail())));
    return problems;
  }

  private boolean isDiverged(Volume copy) {
    return copy.tags().contains(VolumeTags.DIVERGED) && isOwn(copy);
  }

  private boolean isOwn(Volume copy) {
    var run = SnapshotTags.run(copy.tags());
    return !VolumeTags.isInTrash(copy.tags())
        && run != null
        && run.policy().equals(settings.id())
        && SnapshotTags.isFrom(context.name(), copy.tags());
  }

  private Collection<Volume> oneCopiedPerVolume(Inventory here, SnapshotCopyTarget there) {
    var copied = ReplicationBacklog.present(there);
    var byVolume = new TreeMap<String, Volume>();
    ReplicationBacklog.policySnapshots(policy, here).stream()
        .filter(snapshot -> copied.contains(snapshot.uuid()))
        .sorted(Comparator.comparing(SnapshotCopier::takenAt))
        .forEach(snapshot -> byVolume.put(SnapshotCopier.originOf(snapshot), snapshot));
    return byVolume.values();
  }

  private RecurringHostJob task() {
    return RecurringHostJob.comparison(settings.id());
  }
}
