package io.lumeo.agent.runs;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.backup.RecoveryManifestBuilder;
import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AuditIntent;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.copies.backup.RecoveryManifest;
import io.lumeo.copies.backup.SnapshotUploader;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.filesystem.FstabFile;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.iostat.JobIoMeter;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// Creates backups on behalf of an author, and records that in the audit log.
///
/// @param configuration is backed up with each volume; empty if none covers the system
public record BackupRun(SnapshotCopyRun audit, Optional<Configuration> configuration) {
  private static final String VERB = "backup.create";

  /// Backs up a snapshot.
  ///
  /// @param inventory the host's inventory, which contains the snapshot
  /// @throws StorageException if the backup fails; the next attempt resumes it
  public SnapshotUploader.UploadResult create(
      ManagedHost host,
      Inventory inventory,
      Volume snapshot,
      RepositorySession session,
      SnapshotUploader.UploadOptions options,
      ProgressMonitor progress)
      throws IOException {
    var repository = session.repository();
    var name = inventory.distinctNameOf(snapshot);
    return audit.recorded(
        intent(
                host,
                Stream.concat(Stream.of(snapshot.uuid()), Stream.ofNullable(options.policy()))
                    .toList())
            .withName(snapshot.name(), inventory),
        VERB + "-" + snapshot.uuid(),
        "%s to %s".formatted(name, repository.name()),
        () -> {
          SnapshotCopyRun.checkReadable(host);

          var manifest =
              new RecoveryManifestBuilder(host, configuration, FstabFile.SYSTEM)
                  .build(inventory, session.address(), session.catalog().read());
          try (var io =
              JobIoMeter.start(
                  snapshot.pool(), "backup", "%s to %s".formatted(name, repository.name()))) {
            var configured = configuration.map(Configuration::allRepositories).orElse(List.of());
            return session
                .verifiedTransfer(configured)
                .run(
                    io.meter(host.system()),
                    inventory,
                    snapshot,
                    session.address(),
                    audit.applier(),
                    source -> {
                      var uploader = new SnapshotUploader(source, inventory, snapshot, repository);
                      return upload(
                          uploader, inventory, snapshot, session, manifest, options, progress);
                    });
          }
        },
        done -> "%s %s".formatted(name, summarize(repository, done)));
  }

  /// Describes a completed backup.
  public static String summarize(ResticRepository repository, SnapshotUploader.UploadResult done) {
    return "backed up to %s as %s (%s): %s read, %s sent%s%s"
        .formatted(
            repository.name(),
            done.backup().name(),
            done.backup().shortId(),
            HumanFormat.bytes(done.readBytes()),
            HumanFormat.bytes(done.sentBytes()),
            done.base() == null ? "" : ", incremental from " + done.base(),
            SnapshotCopyRun.suffix(done.warnings()));
  }

  /// Records that the backups to a policy's destination could not begin.
  void recordFailure(ManagedHost host, String destination, StorageException failure)
      throws IOException {
    audit
        .recorder()
        .recordEvent(intent(host, List.of(destination)), AuditResult.FAILED, failure.getMessage());
  }

  private AuditIntent intent(ManagedHost host, List<String> targets) {
    return new AuditIntent(
        audit.author().actor(), audit.author().source(), VERB, host.name(), targets);
  }

  /// Repeating a backup repairs it, so it keeps its version and manifest. It is replaced if its
  /// manifest is lost, if it has wrong data, or if only its tags differ.
  private SnapshotUploader.UploadResult upload(
      SnapshotUploader uploader,
      Inventory inventory,
      Volume snapshot,
      RepositorySession session,
      RecoveryManifest current,
      SnapshotUploader.UploadOptions options,
      ProgressMonitor progress)
      throws StorageException {
    var backups = session.list().backups();
    var catalog = session.catalog().read();
    catalog.checkWritable(session.store().name());
    var history = VolumeBackup.historyOf(inventory, snapshot);
    if (backups.stream()
        .anyMatch(backup -> backup.history().equals(history) && !catalog.owns(backup.version()))) {
      catalog.pending().checkVolume(history);
    }
    var existing =
        backups.stream()
            .filter(backup ->
                backup.snapshotUuid().equals(snapshot.uuid())
                    && Objects.equals(backup.policy(), options.policy())
                    && catalog.knows(backup.version()))
            .findFirst()
            .orElse(null);
    var version =
        existing != null
            ? existing.version()
            : session
                .catalog()
                .begin(
                    Sha256.hex(session.id() + options.policy() + snapshot.uuid()).substring(0, 16),
                    backups.stream().map(VolumeBackup::version).toList(),
                    backups.stream()
                        .filter(backup -> inventory.volume(backup.snapshotUuid()).isPresent())
                        .map(VolumeBackup::version)
                        .toList());
    var manifest =
        existing == null
            ? Optional.<RecoveryManifest>empty()
            : intactManifest(session, existing, progress);
    var done =
        uploader.upload(
            options.withProvenance(
                new SnapshotUploader.Provenance(version, manifest.orElse(current), catalog::knows)),
            audit.applier(),
            progress);
    if (existing != null) {
      boolean isRetagged =
          existing.tree().equals(done.backup().tree())
              && existing.name().equals(done.backup().name());
      if ((manifest.isEmpty() || existing.hasWrongData() || isRetagged)
          && !existing.id().equals(done.backup().id())
          && !session.store().isAppendOnly()) {
        session.repository().forget(List.of(existing.resticId()));
      }
      session.catalog().edit(contents -> contents.verifications().remove(existing.id()));
    }
    return done;
  }

  private static Optional<RecoveryManifest> intactManifest(
      RepositorySession session, VolumeBackup backup, ProgressMonitor progress)
      throws StorageException {
    try {
      return RecoveryManifest.read(BlobReader.open(session.repository(), progress), backup);
    } catch (StorageException.Damaged _) {
      return Optional.empty(); // the upload replaces it
    }
  }
}
