package io.lumeo.agent.backup;

import io.lumeo.agent.JobRunContext;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.RepositorySettings;
import io.lumeo.copies.CopyChecksumVerifier;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.VerifiedSnapshotView;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.BackupCrossCheck;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/// Runs a backup or a copy on a [VerifiedSnapshotView] that has all earlier checksums which an
/// installation knows.
///
/// @param configured the repositories that have settings
public record VerifiedTransfer(
    BackupCatalog catalog,
    List<RepositorySettings> configured,
    SecretReader secrets,
    InstantSource clock) {
  /// The transfers of the agent.
  public static VerifiedTransfer of(JobRunContext context) {
    return new VerifiedTransfer(
        context.catalog(),
        context.configuration().allRepositories(),
        context.state().secrets(),
        context.state().time());
  }

  /// Runs a transfer.
  ///
  /// @param destination the address that it writes to. A backup makes that comparison itself
  /// @throws StorageException.Damaged if the snapshot is damaged
  public <T> T run(
      StorageSystem system,
      Inventory inventory,
      Volume snapshot,
      String destination,
      SnapshotCopier.ChangeApplier applier,
      ForwardingStorageSystem.Operation<T> transfer)
      throws StorageException {
    return withBackups(
        system,
        snapshot,
        destination,
        applier,
        backups ->
            VerifiedSnapshotView.transfer(
                system, inventory, snapshot, catalog.directory(), backups, applier, transfer));
  }

  /// Compares a copy with all earlier checksums, for a use that does not read it through Lumeo.
  ///
  /// @throws StorageException.Damaged if it is damaged
  public void verify(
      StorageSystem system,
      Inventory inventory,
      Volume copy,
      SnapshotCopier.ChangeApplier applier,
      ProgressMonitor progress)
      throws StorageException {
    var verifier =
        new CopyChecksumVerifier(system, inventory, catalog.directory(), applier, progress);
    withBackups(
        system,
        copy,
        "",
        applier,
        backups -> {
          verifier.verify(copy, backups);
          return copy;
        });
  }

  private interface BackupsUser<T> {
    T use(VerifiedSnapshotView.EarlierBackups backups) throws StorageException;
  }

  private <T> T withBackups(
      StorageSystem system,
      Volume snapshot,
      String destination,
      SnapshotCopier.ChangeApplier applier,
      BackupsUser<T> user)
      throws StorageException {
    var sessions = new ArrayList<RepositorySession>();
    var checks = new ArrayList<BackupCrossCheck>();
    for (var last : catalog.read().lastBackups()) {
      if (last.volume().equals(SnapshotCopier.originOf(snapshot))
          && !last.address().equals(destination)) {
        BackupCrossCheck.RepositoryOpener opener =
            () -> {
              sessions.add(
                  new RepositorySession(
                      settingsOf(last.address()), false, secrets, catalog, clock));
              return sessions.getLast().repository();
            };
        checks.add(new BackupCrossCheck(system, snapshot, last, opener, applier));
      }
    }
    VerifiedSnapshotView.EarlierBackups backups =
        ranges -> {
          for (var check : checks) {
            check.check(ranges);
          }
        };
    try {
      return user.use(backups);
    } finally {
      sessions.forEach(RepositorySession::close);
    }
  }

  private RepositorySettings settingsOf(String address) {
    return configured.stream()
        .filter(one -> one.address().equals(address))
        .findFirst()
        .orElseGet(() -> RepositorySettings.at(address));
  }
}
