package io.lumeo.service.backup;

import io.lumeo.agent.backup.LastBackupRecorder;
import io.lumeo.agent.backup.RepositoryPlacement;
import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.agent.runs.BackupRun;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.backup.SnapshotUploader;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.objects.ObjectLockRequest;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.storage.content.VolumeRange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// One backup that a user has requested.
///
/// @param found a snapshot, or a volume to take one of
record ManualBackup(ServiceContext context, RepositorySession session, ResolvedSnapshot found) {
  /// @param state the directory of the lock that keeps overlapping runs from deleting each other's
  ///   snapshots
  BackupService.BackupReport run(@Nullable ObjectLockRequest retention, Path state, boolean salvage)
      throws IOException {
    SnapshotCopyRun.checkReadable(found.host());
    if (retention != null && !ObjectStores.isBucket(session.address())) {
      throw new StorageException.InvalidArgument(
          "only an S3 bucket supports Object Lock; omit --lock-for");
    }
    RepositoryPlacement.requireOutside(found.host(), found.snapshot().pool(), session.address());
    session.password();
    if (context.dryRun()) {
      return new BackupService.BackupReport(List.of(dryRun()), null, 0, 0, List.of());
    }
    try (var workspace = context.workspace(found.configuration())) {
      var audit = new SnapshotCopyRun(workspace.changes(), workspace.recorder(), context.author());
      if (needsRepository()) {
        session.create(context::warn);
      }
      session.trust();
      var snapshots = new TransferSnapshots(context, found, session.id(), audit.applier());
      try (var _ = snapshots.lock(state)) {
        // Those of failed runs. Their data is in the repository, as far as it got.
        var backedUp =
            session.list().backups().stream()
                .map(VolumeBackup::snapshotUuid)
                .collect(Collectors.toSet());
        snapshots.delete(snapshot -> !backedUp.contains(snapshot.uuid()));
        var results = new ArrayList<OperationResult>();
        var source = snapshots.take(results);
        var transfer =
            SalvageTransfer.run(
                context,
                source,
                salvage,
                (snapshot, lost) -> upload(audit, snapshot, retention, lost));
        var done = transfer.result();
        results.add(source.done(BackupRun.summarize(session.repository(), done)));
        results.addAll(transfer.damageResults(source));
        if (!done.backup().salvaged()) { // a repair needs the snapshot of the last good backup
          snapshots.delete(snapshot -> !snapshot.uuid().equals(source.snapshot().uuid()));
        }
        try {
          new LastBackupRecorder(source.host(), audit.applier()).update(session, session.list());
        } catch (StorageException failure) {
          context.warn(
              "the backup is complete, but its volume will not show it: " + failure.getMessage());
        }
        return new BackupService.BackupReport(
            results,
            BackupView.of(done.backup(), session.catalog().read()),
            done.readBytes(),
            done.sentBytes(),
            transfer.damage());
      }
    }
  }

  /// A configured repository must exist.
  private boolean needsRepository() throws StorageException {
    return session.catalog().requireExpected(session.store()).isEmpty()
        && found.configuration().stream()
            .flatMap(all -> all.allRepositories().stream())
            .noneMatch(one -> one.address().equals(session.address()));
  }

  private SnapshotUploader.UploadResult upload(
      SnapshotCopyRun audit,
      ResolvedSnapshot source,
      @Nullable ObjectLockRequest retention,
      Supplier<List<VolumeRange>> lost)
      throws IOException {
    try (var progress = context.progress(ProgressActivity.TRANSFER)) {
      context.requester().setAudited(true);
      return new BackupRun(audit, found.configuration())
          .create(
              source.host(),
              source.inventory(),
              source.snapshot(),
              session,
              new SnapshotUploader.UploadOptions(source.snapshot().name(), null, retention)
                  .withLost(lost),
              progress);
    }
  }

  private OperationResult dryRun() throws StorageException {
    if (needsRepository()) {
      return found.dryRun(
          "create the repository %s and back up all data".formatted(session.store().name()));
    }
    var repository = session.repository();
    if (!found.snapshot().isSnapshot()) {
      var _ =
          found
              .host()
              .system()
              .plan(TransferSnapshots.creation(found, session.id(), context.now()));
      return found.dryRun("take a snapshot and back it up to " + repository.name());
    }
    long bytes =
        new SnapshotUploader(found.host().system(), found.inventory(), found.snapshot(), repository)
            .dryRun();
    return found.dryRun(
        "read %s and upload what %s lacks".formatted(HumanFormat.bytes(bytes), repository.name()));
  }
}
