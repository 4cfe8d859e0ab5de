package io.lumeo.service.backup;

import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.changes.JobActionResult;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.BackupImage;
import io.lumeo.copies.backup.RecoveryManifest;
import io.lumeo.copies.backup.SnapshotDownloader;
import io.lumeo.copies.backup.SnapshotDownloader.RestoredSnapshot;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.iostat.JobIoMeter;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.VolumeSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Restores backups from one repository into one pool.
///
/// @param address that of the repository, valid in any working directory
/// @param salvage whether to leave out damaged data instead of failing
record VolumeRestore(
    ServiceContext context,
    ResticRepository repository,
    String address,
    SnapshotCopyDestination destination,
    boolean salvage) {
  /// See [BackupService#restore].
  BackupService.RestoreReport run(VolumeBackup backup, @Nullable String volume) throws IOException {
    if (!salvage) {
      backup.checkExact();
    }
    if (context.dryRun()) {
      caveats(backup).forEach(context::warn);
    }
    var download = "download up to " + HumanFormat.bytes(backup.dataBytes());
    if (destination.needsPool(context) && context.dryRun()) {
      return new BackupService.RestoreReport(
          List.of(
              OperationResult.dryRun(
                  destination.system(), backup.name(), "create a pool and " + download)),
          null,
          null,
          0,
          List.of());
    }
    var results = new ArrayList<OperationResult>();
    if (destination.needsPool(context)) {
      results.add(destination.createPool(context));
    }
    var there = openTarget();
    var host = there.host().name();
    var volumeName = volumeName(there, backup, volume);
    if (context.dryRun()) {
      return new BackupService.RestoreReport(
          List.of(OperationResult.dryRun(host, backup.name(), download)), null, null, 0, List.of());
    }
    try (var workspace = context.workspace(context.open(destination.system()).configuration())) {
      var run = new SnapshotCopyRun(workspace.changes(), workspace.recorder(), context.author());
      context.requester().setAudited(true);
      var downloaded = download(run, backup, there, _ -> {});
      caveats(backup).forEach(context::warn); // a failure names the damage itself
      var restored = downloaded.snapshot();
      results.add(resultOf(host, backup.name(), describe(downloaded), downloaded.isExact()));
      if (volumeName.isEmpty()) {
        var names = new VolumeNameResolver(there.host().system().basicInventory());
        var path = names.address(names.inventory().volume(restored.volume()).orElseThrow()).path();
        return new BackupService.RestoreReport(
            results,
            new StorageAddress(destination.system(), path),
            null,
            restored.transferredBytes(),
            downloaded.lost());
      }
      // Under another name it is not a replacement, and must not be selected by the original's tags
      // or opened by its users.
      var properties =
          volumeName.get().equals(backup.volume())
              ? manifest(backup).flatMap(all -> all.propertiesOf(backup))
              : Optional.<RecoveryManifest.VolumeProperties>empty();
      properties.stream()
          .flatMap(all -> all.grants().stream())
          .forEach(grant ->
              context.warn(
                  "the access of %s was not restored; grant it again if it is wanted"
                      .formatted(HumanFormat.escape(grant.grantee()))));
      createVolume(
          run,
          there,
          new Change.CreateClone(
              restored.volume(),
              volumeName.get(),
              true,
              new TreeSet<>(Set.of(VolumeTags.restoredFrom(backup.id())))),
          properties.map(RecoveryManifest.VolumeProperties::withoutGrants));
      results.add(OperationResult.done(host, volumeName.get(), "created from " + backup.name()));
      return new BackupService.RestoreReport(
          results, null, volumeName.get(), restored.transferredBytes(), downloaded.lost());
    } finally {
      context.refresh(host);
    }
  }

  SnapshotCopyTarget openTarget() throws IOException {
    try {
      var there = destination.open(context);
      SnapshotCopyRun.checkReadable(there.host());
      return there;
    } catch (NotFound noPool) {
      throw destination.equals(SnapshotCopyDestination.DEFAULT)
          ? new NotFound(
              "the default system has no thin pool to restore into; for a new pool, add a directory such as ./new-pool to the command")
          : noPool;
    }
  }

  /// Empty if the backup has none or, with a warning, if it is damaged.
  Optional<RecoveryManifest> manifest(VolumeBackup backup) throws StorageException {
    try {
      return RecoveryManifest.read(BlobReader.open(repository, ProgressMonitor.none()), backup);
    } catch (StorageException.Damaged damage) {
      context.warn(
          "cannot read the properties in backup %s: %s"
              .formatted(backup.name(), damage.getMessage()));
      return Optional.empty();
    }
  }

  /// What the user of a backup must know about its content.
  static List<String> caveats(VolumeBackup backup) {
    var caveats = new ArrayList<String>();
    backup.fault().ifPresent(text -> caveats.add("backup %s %s".formatted(backup.name(), text)));
    if (backup.crashConsistent()) {
      caveats.add(
          "backup %s is only crash-consistent: its volume was not frozen for the snapshot"
              .formatted(backup.name()));
    }

    return caveats;
  }

  /// Creates the volume with those tags, grants and properties that the target accepts.
  void createVolume(
      SnapshotCopyRun run,
      SnapshotCopyTarget there,
      Change.CreateClone clone,
      Optional<RecoveryManifest.VolumeProperties> saved)
      throws StorageException {
    var system = there.host().system();
    var change = clone;
    for (var addition : saved.map(all -> additions(clone.name(), all)).orElse(List.of())) {
      try {
        var extended = addition.apply(change);
        var _ = system.plan(extended);
        change = extended;
      } catch (Refused | StorageException.Unsupported refusal) {
        context.warn(
            "a property of %s was not restored: %s".formatted(clone.name(), refusal.getMessage()));
      }
    }
    run.applier().applyOrThrow(system, change);
  }

  private List<UnaryOperator<Change.CreateClone>> additions(
      String name, RecoveryManifest.VolumeProperties saved) {
    var additions = new ArrayList<UnaryOperator<Change.CreateClone>>();
    additions.add(clone -> {
      var tags = new TreeSet<>(clone.tags());
      tags.addAll(saved.plainTags());
      return clone.withTags(tags);
    });
    if (!saved.grants().isEmpty()) {
      additions.add(
          clone -> clone.withSettings(new VolumeSettings(clone.properties(), saved.grants())));
    }
    for (var property : saved.values().properties()) {
      var value = saved.values().filter(property::equals);
      if (property.keptBy().contains(Property.Operation.BACKUP)) {
        additions.add(clone ->
            clone.withSettings(
                new VolumeSettings(clone.properties().with(value), clone.settings().grants())));
      } else {
        context.warn("%s of %s was not restored: backups do not keep it".formatted(value, name));
      }
    }
    return additions;
  }

  /// Checks the name before the download, which may take hours.
  static Optional<String> volumeName(
      SnapshotCopyTarget there, VolumeBackup backup, @Nullable String wanted)
      throws StorageException {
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

  RestoredSnapshot download(
      SnapshotCopyRun run,
      VolumeBackup backup,
      SnapshotCopyTarget there,
      Consumer<SnapshotDownloader> setUp)
      throws IOException {
    var catalog = new BackupCatalog(context.stateDirectory(destination.system()), context::warn);
    var title = "%s (%s) from %s".formatted(backup.name(), backup.shortId(), repository.name());
    try (var progress = context.progress(ProgressActivity.TRANSFER);
        var io = JobIoMeter.start(there.pool().uuid(), "restore", title)) {
      return run.recorded(
          "backup.restore",
          there.host(),
          backup.snapshotUuid(),
          title,
          () -> {
            var image =
                salvage
                    ? BackupImage.openForSalvage(repository, backup, progress)
                    : BackupImage.open(repository, backup, progress);
            var downloader =
                new SnapshotDownloader(
                    image,
                    io.meter(there.host().system()),
                    there.inventory(),
                    there.pool(),
                    progress);
            setUp.accept(downloader);
            if (there.pool().supports(StorageCapability.REPAIR_DATA)) {
              catalog.recordRestore(there.pool().uuid(), address);
            }
            var name =
                there.copyName(
                    backup.volumeUuid(),
                    backup.volume(),
                    backup.snapshot() + (salvage && !backup.salvaged() ? "-salvaged" : ""));
            return salvage
                ? downloader.salvage(name, run.applier())
                : new RestoredSnapshot(downloader.download(name, run.applier()), List.of(), true);
          },
          done -> title + " " + describe(done));
    }
  }

  /// A result that is not exact counts as damage.
  static OperationResult resultOf(String system, String object, String message, boolean isExact) {
    return isExact
        ? OperationResult.done(system, object, message)
        : OperationResult.of(
            system, object, new JobActionResult.Failed(new StorageException.Damaged(message)));
  }

  static String describeIntegrity(RestoredSnapshot restored) {
    var lost = restored.lost();
    return lost.isEmpty()
        ? (restored.isExact() ? "all checksums match" : "some data was lost before the backup")
        : "%s lost in %s"
            .formatted(
                HumanFormat.bytes(VolumeRange.totalBytes(lost)),
                HumanFormat.count(lost.size(), "range"));
  }

  private static String describe(RestoredSnapshot downloaded) {
    var restored = downloaded.snapshot();
    return restored.unchanged()
        ? "the pool still has it as snapshot %s; nothing was downloaded".formatted(restored.name())
        : "restored as snapshot %s: %s downloaded%s, %s%s"
            .formatted(
                restored.name(),
                HumanFormat.bytes(restored.transferredBytes()),
                restored.base().map(", the rest from snapshot %s"::formatted).orElse(""),
                describeIntegrity(downloaded),
                SnapshotCopyRun.suffix(restored.warnings()));
  }
}
