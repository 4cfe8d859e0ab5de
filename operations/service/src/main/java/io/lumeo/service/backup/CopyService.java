package io.lumeo.service.backup;

import io.lumeo.agent.runs.CopyRun;
import io.lumeo.agent.runs.CopyTarget;
import io.lumeo.copies.CopyResult;
import io.lumeo.service.Activity;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.Workspace;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.service.snapshot.SnapshotReport;
import io.lumeo.service.volume.VolumeLookup;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Copies snapshots incrementally to another pool, and compares copies with their sources.
///
/// @param running the copies in progress, shared by the requests of a process and thread-safe: two
///   for the same volume and pool would write to the same partial copy
public record CopyService(ServiceContext context, Set<String> running) {

  private static final DateTimeFormatter UTC =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /// Copies a snapshot, or a new snapshot of a volume. A directory without a pool gets one.
  ///
  /// @param name of the copy; null for that of the snapshot
  /// @throws StorageSystemException if the source does not exist or is busy, or the transfer fails
  /// @throws IOException if the pool cannot be created or the audit log cannot be written
  public CopyReport copy(VolumeLookup source, CopyDestination destination, @Nullable String name)
      throws StorageSystemException, IOException {
    return copy(ResolvedSnapshot.find(context, source), destination, name);
  }

  CopyReport copy(ResolvedSnapshot found, CopyDestination destination, @Nullable String name)
      throws StorageSystemException, IOException {
    var results = new ArrayList<OperationResult>();
    if (destination.needsPool()) {
      if (context.dryRun()) {
        var what = "create a pool in %s and transfer all data".formatted(destination.system());
        return CopyReport.of(found, List.of(found.would(what)), null);
      }
      results.add(destination.makePool());
    }
    var there = destination.open(context);
    var holder = destination.holder(there);
    var planned = job(found, there, holder, name); // refuses the volume's own pool
    try (var workspace = context.workspace(found.configuration())) {
      if (context.dryRun()) {
        return CopyReport.of(found, List.of(rehearse(run(workspace), found, planned)), null);
      }
      var source = snapshotOf(found, workspace, results);
      var job = job(source, there, holder, name);
      try {
        var copied = transfer(run(workspace), job, source.snapshot());
        results.add(source.done(CopyRun.words(job, copied)));
        var copy = job.nameOf(copied);
        var path = there.inventory().pools().size() == 1 ? copy : there.nameOf(copy);
        return CopyReport.of(
            found,
            results,
            new CopyReport.Copy(new StorageAddress(there.host().name(), path), false, home(source)));
      } catch (StorageSystemException failure) {
        warnIfTaken(found, source);
        throw failure;
      }
    }
  }

  /// Compares all copies of a volume with their source snapshots, and marks those that differ.
  ///
  /// @throws StorageSystemException if the source does not exist or the comparison fails
  /// @throws IOException if the audit log cannot be written
  public SnapshotReport compare(VolumeLookup source, CopyDestination destination)
      throws StorageSystemException, IOException {
    return compare(ResolvedSnapshot.find(context, source), destination);
  }

  SnapshotReport compare(ResolvedSnapshot found, CopyDestination destination)
      throws StorageSystemException, IOException {
    var there = destination.open(context);
    if (context.dryRun()) {
      return found.report(found.would("compare it with its copies on " + there.host().name()));
    }
    context.requester().audited(true);
    try (var workspace = context.workspace(found.configuration());
        var progress = context.progress(Activity.TRANSFER)) {
      return found.report(
          found.done(
              run(workspace)
                  .compare(found.host(), found.snapshot(), found.name(), there, progress)));
    } finally {
      context.changed(there.host().name());
    }
  }

  CopyRun run(Workspace workspace) throws IOException {
    return new CopyRun(workspace.changes(), workspace.recorder(), context.author());
  }

  private CopyResult transfer(CopyRun run, CopyRun.Job job, Volume snapshot)
      throws StorageSystemException, IOException {
    var key = snapshot.origin() + " " + job.to().pool().uuid();
    if (!running.add(key)) {
      throw new StorageSystemException.Busy(
          "another snapshot of this volume is being copied to %s; wait for that copy to finish"
              .formatted(job.to().host().name()));
    }
    try (var progress = context.progress(Activity.TRANSFER)) {
      context.requester().audited(true);
      return run.copy(job, progress);
    } finally {
      running.remove(key);
      context.changed(job.from().name());
      context.changed(job.to().host().name());
    }
  }

  private OperationResult rehearse(CopyRun run, ResolvedSnapshot found, CopyRun.Job job)
      throws StorageSystemException, IOException {
    var there = job.to();
    var warnings = CopyRun.planWarnings(found.host(), found.snapshot(), there);
    if (!found.snapshot().isSnapshot()) {
      var _ = found.host().system().plan(snapshotting(found));
      return found.would("take a snapshot and copy it to " + there.host().name() + warnings);
    }
    var proposal = run.rehearse(job);
    var status =
        proposal.existing().isPresent()
            ? OperationResult.Status.UP_TO_DATE
            : OperationResult.Status.WOULD;
    return new OperationResult(
        found.system(), found.name(), status, CopyRun.words(proposal) + warnings);
  }

  /// Takes a snapshot if the source is a volume, and adds that to the results.
  ResolvedSnapshot snapshotOf(
      ResolvedSnapshot volume, Workspace workspace, List<OperationResult> results)
      throws StorageSystemException, IOException {
    if (volume.snapshot().isSnapshot()) {
      return volume;
    }
    var change = snapshotting(volume);
    var system = volume.host().system();
    workspace.changes().change(system, context.author(), change);
    var names = new VolumeNameResolver(system.inventory(), volume.names().system(), volume.system());
    var taken = names.snapshot(change.volume() + "@" + change.name());
    var found =
        new ResolvedSnapshot(
            volume.host(), volume.configuration(), names, taken, context.displayName(names, taken));
    results.add(volume.done("took snapshot " + found.name()));
    return found;
  }

  Change.CreateSnapshot snapshotting(ResolvedSnapshot found) throws StorageSystemException {
    var volume = found.snapshot();
    var pool = found.inventory().pool(volume.pool()).orElseThrow();
    if (!pool.isThin()) {
      throw new StorageSystemException.Unsupported(
          ("%s is not a thin volume, so its changed blocks are not tracked; move it to a"
              + " thin pool, or copy its files")
              .formatted(found.name()));
    }
    var wanted = volume.name() + "-" + UTC.format(context.now());
    var free = new CopyTarget(found.host(), found.inventory(), pool).freeName(wanted);
    return new Change.CreateSnapshot(volume.uuid(), free, null, false, true, new TreeSet<>());
  }

  void warnIfTaken(ResolvedSnapshot named, ResolvedSnapshot source) {
    if (!named.snapshot().isSnapshot()) {
      context.warn("snapshot %s was created and kept; copy it to resume".formatted(source.name()));
    }
  }

  private static CopyRun.Job job(
      ResolvedSnapshot found, CopyTarget there, String holder, @Nullable String name)
      throws StorageSystemException {
    return CopyRun.Job.of(
        found.host(),
        found.inventory(),
        found.snapshot(),
        there,
        name == null ? there.copyName(found.inventory(), found.snapshot()) : name,
        new TreeSet<>(),
        holder);
  }

  /// The TARGET that names the pool of a snapshot.
  static String home(ResolvedSnapshot source) {
    var inventory = source.inventory();
    var pool = inventory.pool(source.snapshot().pool()).orElseThrow();
    var system = source.system();
    return StorageAddress.directoryOf(system).isPresent() ? system : system + ":" + inventory.nameOf(pool);
  }
}
