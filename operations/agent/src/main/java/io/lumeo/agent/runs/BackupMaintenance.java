package io.lumeo.agent.runs;

import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.copies.backup.BackupImage;
import io.lumeo.copies.backup.SnapshotDownloader;
import io.lumeo.copies.backup.SnapshotUploader;
import io.lumeo.copies.backup.VerificationReport;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.restic.RepositoryChecker.DataSample;
import io.lumeo.copies.restic.RepositoryPruner;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Verifies, prunes and rehearses restoring one destination's backups.
///
/// @param hosts finds a currently managed host by its name
record BackupMaintenance(
    BackupDestination destination, Function<String, Optional<ManagedHost>> hosts) {
  /// Checks the backups of this host's volumes, even deleted ones, and reads one sample of their
  /// data. Damaged backups no longer count, and are queued again if their snapshots still exist.
  ///
  /// @param round the number of earlier verifications, which selects the sample
  /// @throws Damaged if a backup is damaged
  String verify(long round) throws IOException {
    var context = destination.context();
    var settings = destination.settings();
    var inventory = context.system().basicInventory();
    var selected = destination.histories(inventory);
    var host = SnapshotUploader.hostOf(context.system());
    var backups =
        destination.backups(
            backup -> selected.contains(backup.history()) || backup.host().equals(host));
    var ids = backups.stream().map(VolumeBackup::resticId).collect(Collectors.toSet());
    var sample = new DataSample((int) (round % settings.verifyParts()) + 1, settings.verifyParts());
    var report =
        VerificationReport.run(
            destination.repository(),
            snapshot -> ids.contains(snapshot.id()),
            sample,
            destination.progress());
    var damaged = report.affectedIds();
    destination.session().recordVerification(backups, report, sample);
    for (var backup : backups) {
      var snapshot =
          inventory
              .volume(backup.snapshotUuid())
              .filter(found -> !VolumeTags.isInTrash(found.tags()));
      if (damaged.contains(backup.id()) && snapshot.isPresent()) {
        destination.changeHolds(snapshot.get(), List.of(settings.id()), List.of());
      }
    }
    context.report(
        ProblemCode.BACKUP_OTHER_WRITER, settings.id(), destination.reconcile().orElse(null));
    if (!damaged.isEmpty()) {
      throw new Damaged(
          report.damage().stream()
              .filter(object -> !object.affected().isEmpty())
              .limit(5)
              .map(VerificationReport.DamagedObject::describe)
              .collect(Collectors.joining("; ")));
    }
    return "verified %s and read part %d of %d, %s"
        .formatted(
            HumanFormat.count(report.verified(), "backup"),
            sample.part(),
            sample.parts(),
            HumanFormat.bytes(report.readBytes()));
  }

  String prune() throws StorageException {
    if (destination.session().store().isAppendOnly()) {
      return "skipped: the repository is append-only";
    }
    return HumanFormat.bytes(
            RepositoryPruner.prune(destination.repository(), destination.progress()).freedBytes())
        + " freed";
  }

  /// Restores the latest backup of one volume into a temporary volume.
  ///
  /// @param round the number of earlier drills, which selects the volume
  String drill(BackupSettings.DrillSettings drill, long round) throws StorageException {
    var context = destination.context();
    var selected = destination.histories(context.system().basicInventory());
    var histories =
        new TreeMap<>(
            destination.backups(one -> selected.contains(one.history())).stream()
                .collect(Collectors.groupingBy(VolumeBackup::history)));
    if (histories.isEmpty()) {
      throw new StorageException.NotFound(
          "%s no longer has a backup of the policy's volumes; check that it is the right repository"
              .formatted(destination.repository().name()));
    }
    var backup =
        VolumeBackup.timeline(List.copyOf(histories.values()).get((int) (round % histories.size())))
            .oldestFirst()
            .getLast();
    var host =
        drill.to().isEmpty()
            ? context.host()
            : hosts
                .apply(drill.to().get())
                .orElseThrow(() ->
                    new StorageException.Unavailable(
                        "system %s is not managed yet".formatted(drill.to().get())));
    SnapshotCopyRun.checkReadable(host);
    var applier = destination.run().audit().applier();
    var tag = VolumeTags.drill(destination.settings().id() + ":" + context.name());
    for (var leftover : host.system().basicInventory().volumes()) {
      if (leftover.isIncompleteCopy() && leftover.tags().contains(tag)) {
        applier.applyOrThrow(host.system(), new Change.Purge(leftover.uuid()));
      }
    }
    var target = SnapshotCopyTarget.on(host, drill.pool());
    var image = BackupImage.open(destination.repository(), backup, destination.progress());
    long bytes =
        new SnapshotDownloader(
                image, host.system(), target.inventory(), target.pool(), destination.progress())
            .rehearse(target.freeName("drill-" + backup.volume()), tag, applier);
    return "restored and verified %s, %s".formatted(backup.name(), HumanFormat.bytes(bytes));
  }
}
