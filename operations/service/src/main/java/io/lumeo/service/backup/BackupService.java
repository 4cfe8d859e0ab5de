package io.lumeo.service.backup;

import io.lumeo.agent.runs.BackupRun;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.copies.backup.BackupImage;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.SnapshotDownloader;
import io.lumeo.copies.backup.SnapshotUploader;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.objects.ObjectLockRequest;
import io.lumeo.copies.objects.ObjectStore;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.service.volume.VolumeLookup;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.InvalidArgument;
import io.lumeo.storage.StorageSystemException.NotFound;
import io.lumeo.storage.StorageSystemException.Refused;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Creates and restores the backups of volumes.
public record BackupService(LocalServiceContext context, RepositoryOptions options) {
  /// The results of a restore.
  ///
  /// @param snapshot the restored snapshot, if no volume was created from it; null in a dry run
  public record RestoreReport(List<OperationResult> results, @Nullable StorageAddress snapshot) {}

  /// Backs up a snapshot, or a new snapshot of a volume. Creates the repository if there is none.
  ///
  /// @param retention the Object Lock to set; or null
  /// @throws StorageSystemException if the source does not exist or the backup fails
  /// @throws IOException if the audit log cannot be written
  public List<OperationResult> create(StorageAddress address, @Nullable ObjectLockRequest retention)
      throws StorageSystemException, IOException {
    var found = ResolvedSnapshot.find(context, VolumeLookup.any(address));
    SnapshotCopyRun.checkReadable(found.host());
    if (retention != null && !ObjectStores.isBucket(options.address())) {
      throw new InvalidArgument("only an S3 bucket supports Object Lock; omit --lock-for");
    }
    var password = options.password(context);
    var copies = new SnapshotCopyService(context, new HashSet<>());
    try (var store = options.openStore(context);
        var workspace = context.workspace(found.configuration())) {
      if (context.dryRun()) {
        return List.of(dryRun(found, store, password, copies));
      }
      var repository =
          ResticRepository.exists(store)
              ? ResticRepository.open(store, password, context.time())
              : RepositoryService.create(context, store, password);
      var results = new ArrayList<OperationResult>();
      var source = copies.snapshotOf(found, workspace, results);
      var run = new BackupRun(copies.run(workspace));
      SnapshotUploader.UploadResult done;
      try (var progress = context.progress(ProgressActivity.TRANSFER)) {
        var upload = new SnapshotUploader.UploadOptions(source.snapshot().name(), null, retention);
        done =
            run.create(
                source.host(), source.inventory(), source.snapshot(), repository, upload, progress);
      } catch (StorageSystemException failure) {
        copies.warnIfTaken(found, source);
        throw failure;
      }
      results.add(source.done(BackupRun.summarize(repository, done)));
      try {
        run.recordNewBackup(source.host(), done.backup());
      } catch (StorageSystemException failure) {
        context.warn(
            "the backup is complete, but its volume will not show it: " + failure.getMessage());
      }
      return results;
    }
  }

  /// Restores a backup as a snapshot, and creates a volume from that.
  ///
  /// @param target a directory, a configured name or `HOST:[GROUP/POOL]`; null for the default
  ///   system
  /// @param volume the new volume's name; null for its original name if that is free, and otherwise
  ///   for no volume
  /// @throws StorageSystemException if the backup is missing or damaged, or does not fit
  /// @throws IOException if the target is invalid or the audit log cannot be written
  public RestoreReport restore(String name, @Nullable String target, @Nullable String volume)
      throws StorageSystemException, IOException {
    try (var store = options.openStore(context)) {
      var repository = options.open(context, store);
      var backup = BackupListing.read(repository).find(name);
      var destination =
          target == null
              ? new SnapshotCopyDestination("", Optional.empty())
              : SnapshotCopyDestination.parse(
                  target,
                  RemedyAction.RESTORE_BACKUP.of(repository.name(), backup.shortId()),
                  context.locator());
      var results = new ArrayList<OperationResult>();
      var download = "download up to " + HumanFormat.bytes(backup.dataBytes());
      if (destination.needsPool() && context.dryRun()) {
        return new RestoreReport(
            List.of(
                OperationResult.dryRun(
                    destination.system(), backup.name(), "create a pool and " + download)),
            null);
      }
      if (destination.needsPool()) {
        results.add(destination.createPool());
      }
      SnapshotCopyTarget there;
      try {
        there = destination.open(context);
      } catch (NotFound noPool) {
        throw target != null
            ? noPool
            : new NotFound(
                "the default system has no thin pool to restore into",
                RemedyAction.RESTORE_BACKUP
                    .of(repository.name(), backup.shortId())
                    .withInstruction("to restore into a new pool, run '{command} ./new-pool'"));
      }
      SnapshotCopyRun.checkReadable(there.host());
      var volumeName = volumeName(there, backup, volume);
      if (context.dryRun()) {
        return new RestoreReport(
            List.of(OperationResult.dryRun(there.host().name(), backup.name(), download)), null);
      }
      try (var workspace = context.workspace(context.open(destination.system()).configuration())) {
        var run = new SnapshotCopyService(context, new HashSet<>()).run(workspace);
        var restored = download(run, repository, backup, there);
        results.add(OperationResult.done(there.host().name(), backup.name(), describe(restored)));
        if (volumeName.isEmpty()) {
          var names = new VolumeNameResolver(there.host().system().basicInventory());
          var path =
              names.address(names.inventory().volume(restored.volume()).orElseThrow()).path();
          return new RestoreReport(results, new StorageAddress(destination.system(), path));
        }
        run.applier()
            .applyOrThrow(
                there.host().system(),
                new Change.CreateClone(restored.volume(), volumeName.get(), true, new TreeSet<>()));
        results.add(
            OperationResult.done(
                there.host().name(), volumeName.get(), "created from " + backup.name()));
        return new RestoreReport(results, null);
      }
    }
  }

  private OperationResult dryRun(
      ResolvedSnapshot found, ObjectStore store, String password, SnapshotCopyService copies)
      throws StorageSystemException {
    if (!ResticRepository.exists(store)) {
      return found.dryRun("create the repository %s and back up all data".formatted(store.name()));
    }
    var repository = ResticRepository.open(store, password, context.time());
    if (!found.snapshot().isSnapshot()) {
      var _ = found.host().system().plan(copies.snapshotChange(found));
      return found.dryRun("take a snapshot and back it up to " + store.name());
    }
    long bytes =
        new SnapshotUploader(found.host().system(), found.inventory(), found.snapshot(), repository)
            .dryRun();
    return found.dryRun(
        "read %s and upload what %s lacks".formatted(HumanFormat.bytes(bytes), store.name()));
  }

  /// Checks the name before the download, which may take hours.
  private static Optional<String> volumeName(
      SnapshotCopyTarget there, VolumeBackup backup, @Nullable String wanted)
      throws StorageSystemException {
    var name = wanted == null ? backup.volume() : wanted;
    try {
      var _ =
          there
              .host()
              .system()
              .plan(
                  new Change.CreateVolume(
                      there.pool().uuid(), name, backup.sizeBytes(), new TreeSet<>()));
      return Optional.of(name);
    } catch (Refused refusal) {
      if (wanted != null) {
        throw refusal;
      }
      return Optional.empty();
    }
  }

  private SnapshotCopyResult download(
      SnapshotCopyRun run,
      ResticRepository repository,
      VolumeBackup backup,
      SnapshotCopyTarget there)
      throws StorageSystemException, IOException {
    var title = "%s (%s) from %s".formatted(backup.name(), backup.shortId(), repository.name());
    try (var progress = context.progress(ProgressActivity.TRANSFER)) {
      return run.recorded(
          "backup.restore",
          there.host(),
          backup.snapshotUuid(),
          title,
          () ->
              new SnapshotDownloader(
                      BackupImage.open(repository, backup, progress),
                      there.host().system(),
                      there.inventory(),
                      there.pool(),
                      progress)
                  .download(
                      there.copyName(backup.volumeUuid(), backup.volume(), backup.snapshot()),
                      run.applier()),
          done -> title + " " + describe(done));
    }
  }

  private static String describe(SnapshotCopyResult restored) {
    return restored.unchanged()
        ? "the pool still has it as snapshot %s; nothing was downloaded".formatted(restored.name())
        : "restored as snapshot %s: %s downloaded%s, all checksums match%s"
            .formatted(
                restored.name(),
                HumanFormat.bytes(restored.transferredBytes()),
                restored.base().map(", the rest from snapshot %s"::formatted).orElse(""),
                SnapshotCopyRun.suffix(restored.warnings()));
  }
}
