package io.lumeo.service.backup;

import io.lumeo.agent.backup.VerifiedTransfer;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.StateDatabaseSession;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.service.snapshot.SnapshotOperationResults;
import io.lumeo.storage.naming.RemoteDirectory;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.Timeline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Copies snapshots incrementally to another pool, and compares copies with their sources.
///
/// @param running the copies in progress, shared by the requests of a process and thread-safe: two
///   for the same volume and pool would write to the same partial copy
public record SnapshotCopyService(ServiceContext context, Set<String> running) {

  /// Copies a snapshot, or a new snapshot of a volume. A directory without a pool gets one.
  ///
  /// @param name of the copy; null for that of the snapshot
  /// @throws StorageException if the source does not exist or is busy, or the transfer fails
  public SnapshotCopyReport copy(
      VolumeLookup source,
      SnapshotCopyDestination destination,
      @Nullable String name,
      boolean salvage)
      throws IOException {
    return copy(ResolvedSnapshot.find(context, source), destination, name, salvage);
  }

  SnapshotCopyReport copy(
      ResolvedSnapshot found,
      SnapshotCopyDestination destination,
      @Nullable String name,
      boolean salvage)
      throws IOException {
    var results = new ArrayList<OperationResult>();
    var state = context.stateDirectory(found.names().system());
    var catalog = new BackupCatalog(state, context::warn);
    if (destination.needsPool(context)) {
      if (destination.isKnownTo(catalog.read())) {
        throw new StorageException.NotFound(
            "the pool in %s, which earlier copies went to, is missing"
                .formatted(destination.system()),
            RemoteDirectory.parse(destination.system()).isPresent()
                ? RemedyAction.NONE
                    .of()
                    .withInstruction(
                        "check that its disk is mounted; if it is lost, create a new one on that machine")
                : RemedyAction.SERVE_POOL
                    .of(destination.system())
                    .withInstruction(
                        "check that its disk is mounted; if it is lost, create a new one with '{command}'"));
      }
      if (context.dryRun()) {
        var description =
            "create a pool in %s and transfer all data".formatted(destination.system());
        return SnapshotCopyReport.of(found, List.of(found.dryRun(description)), null);
      }
      results.add(destination.createPool(context));
    }
    var target = destination.open(context);
    catalog.read().checkWritable(target.address());
    var holder = destination.holder(target);
    var planned = job(found, target, holder, name); // refuses the volume's own pool
    try (var workspace = context.workspace(found.configuration())) {
      if (context.dryRun()) {
        return SnapshotCopyReport.of(found, List.of(dryRun(run(workspace), found, planned)), null);
      }
      target.claim(catalog);
      var snapshots =
          new TransferSnapshots(context, found, target.pool().uuid(), run(workspace).applier());
      var source = snapshots.take(results);
      var job = job(source, target, holder, name);
      var verified =
          new VerifiedTransfer(
              catalog,
              found.configuration().map(Configuration::allRepositories).orElse(List.of()),
              context.secrets(),
              context.time());
      try {
        var transfer =
            SalvageTransfer.run(
                context,
                source,
                salvage,
                (snapshot, _) ->
                    transfer(run(workspace), job(snapshot, target, holder, name), verified));
        var copied = transfer.result();
        results.add(source.done(SnapshotCopyRun.summarize(job, copied)));
        results.addAll(transfer.damageResults(source));
        if (transfer.damage().isEmpty()) {
          snapshots.delete(earlier -> Timeline.isOlder(earlier, source.snapshot()));
        }
        var copy = job.nameOf(copied);
        var path = target.inventory().pools().size() == 1 ? copy : target.nameOf(copy);
        return SnapshotCopyReport.of(
            found,
            results,
            new SnapshotCopyReport.CopyLocation(
                new StorageAddress(target.host().name(), path), sourcePool(source), copied));
      } catch (StorageException failure) {
        warnIfTaken(found, source);
        throw failure;
      }
    }
  }

  /// Compares all copies of a volume with their source snapshots, and marks those that differ.
  ///
  /// @throws StorageException if the source does not exist or the comparison fails
  public SnapshotOperationResults compare(VolumeLookup source, SnapshotCopyDestination destination)
      throws IOException {
    return compare(ResolvedSnapshot.find(context, source), destination);
  }

  SnapshotOperationResults compare(ResolvedSnapshot found, SnapshotCopyDestination destination)
      throws IOException {
    var target = destination.open(context);
    if (context.dryRun()) {
      return found.report(found.dryRun("compare it with its copies on " + target.host().name()));
    }
    context.requester().setAudited(true);
    try (var workspace = context.workspace(found.configuration());
        var progress = context.progress(ProgressActivity.TRANSFER)) {
      return found.report(
          found.done(
              run(workspace)
                  .compare(found.host(), found.snapshot(), found.name(), target, progress)));
    } finally {
      context.refresh(target.host().name());
    }
  }

  private SnapshotCopyRun run(StateDatabaseSession workspace) throws IOException {
    return new SnapshotCopyRun(workspace.changes(), workspace.recorder(), context.author());
  }

  private SnapshotCopyResult transfer(
      SnapshotCopyRun run, SnapshotCopyRun.Job job, VerifiedTransfer verified) throws IOException {
    var key = job.snapshot().origin() + " " + job.to().pool().uuid();
    if (!running.add(key)) {
      throw new StorageException.Busy(
          "another snapshot of this volume is being copied to %s; wait for that copy to finish"
              .formatted(job.to().host().name()));
    }
    try (var progress = context.progress(ProgressActivity.TRANSFER)) {
      context.requester().setAudited(true);
      return new ReconnectingTransfer(context, job, progress)
          .run(monitor -> run.copy(job, verified, monitor));
    } finally {
      running.remove(key);
      context.refresh(job.from().name());
      context.refresh(job.to().host().name());
    }
  }

  private OperationResult dryRun(
      SnapshotCopyRun run, ResolvedSnapshot found, SnapshotCopyRun.Job job) throws IOException {
    var target = job.to();

    if (!found.snapshot().isSnapshot()) {
      var _ =
          found
              .host()
              .system()
              .plan(TransferSnapshots.creation(found, target.pool().uuid(), context.now()));
      var description = Message.of("take a snapshot and copy it to %s", target.host().name());
      return new OperationResult(
          found.system(),
          found.name(),
          OperationResult.Status.DRY_RUN,
          SnapshotCopyRun.withWarnings(description, found.host(), found.snapshot(), target));
    }
    var proposal = run.dryRun(job);
    var status =
        proposal.existing().isPresent()
            ? OperationResult.Status.UP_TO_DATE
            : OperationResult.Status.DRY_RUN;
    return new OperationResult(
        found.system(),
        found.name(),
        status,
        SnapshotCopyRun.withWarnings(
            SnapshotCopyRun.summarize(proposal), found.host(), found.snapshot(), target));
  }

  private void warnIfTaken(ResolvedSnapshot named, ResolvedSnapshot source) {
    if (!named.snapshot().isSnapshot()) {
      context.warn(
          "snapshot %s was created and kept; to resume the transfer, repeat the command with that snapshot"
              .formatted(source.name()));
    }
  }

  private static SnapshotCopyRun.Job job(
      ResolvedSnapshot found, SnapshotCopyTarget target, String holder, @Nullable String name)
      throws StorageException {
    return SnapshotCopyRun.Job.of(
        found.host(),
        found.inventory(),
        found.snapshot(),
        target,
        name == null ? target.copyName(found.inventory(), found.snapshot()) : name,
        new TreeSet<>(),
        holder);
  }

  /// The TARGET that names the pool of a snapshot.
  private static String sourcePool(ResolvedSnapshot source) {
    var inventory = source.inventory();
    var pool = inventory.pool(source.snapshot().pool()).orElseThrow();
    var system = source.system();
    return SnapshotCopyDestination.isDirectory(system)
        ? system
        : system + ":" + inventory.nameOf(pool);
  }
}
