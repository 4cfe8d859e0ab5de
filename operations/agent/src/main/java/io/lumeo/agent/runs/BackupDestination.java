package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.backup.LastBackupRecorder;
import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.agent.backup.UnownedBackups;
import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.process.ThreadLivenessTracker;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PoolLockManager;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// One policy's backups of one host, for the duration of one round. It opens the repository when
/// that is first needed. Not thread-safe.
final class BackupDestination implements AutoCloseable {
  private final JobRunContext context;
  private final ResolvedPolicy policy;
  private final BackupSettings settings;
  private final ProgressMonitor listener;
  private @Nullable RepositorySession session;

  BackupDestination(
      JobRunContext context,
      ResolvedPolicy policy,
      BackupSettings settings,
      ProgressMonitor listener) {
    this.listener = listener;
    this.context = context;
    this.policy = policy;
    this.settings = settings;
  }

  JobRunContext context() {
    return context;
  }

  BackupSettings settings() {
    return settings;
  }

  /// The volumes that the policy selects.
  List<Volume> volumes(Inventory inventory) {
    return policy.volumes(context.name(), inventory);
  }

  BackupRun run() {
    var author =
        new ChangeAuthor(
            policy.actor(),
            "schedule",
            "policy %s backs up to %s".formatted(policy.id(), settings.name()));
    return new BackupRun(
        new SnapshotCopyRun(context.state().changes(), context.state().recorder(), author),
        Optional.of(context.configuration()));
  }

  /// Never creates the repository: an empty directory may be a disk that is not mounted.
  RepositorySession session() throws StorageException {
    if (session == null) {
      context.catalog().read().pending().checkPolicy(policy.id());
      session =
          new RepositorySession(
              settings.repository(),
              false,
              context.state().secrets(),
              context.catalog(),
              context.state().time());
      session.store().reportRetriesTo(progress());
    }
    session.requireExpected();
    return session;
  }

  ResticRepository repository() throws StorageException {
    return session().repository();
  }

  /// Excludes the agent and a manual run from each other; empty if the other one is uploading.
  Optional<PoolLockManager.HeldLock> tryLock() throws StorageException {
    return new PoolLockManager(context.configuration().state())
        .tryAcquire(
            "backup-%s-%s".formatted(context.name(), settings.id()),
            "the backups " + settings.id());
  }

  /// Updates the volumes' tags from the repository.
  ///
  /// @return a warning if another installation has backed up the same volumes
  Optional<String> reconcile() throws StorageException {
    var open = session();
    var listing = open.list();
    new LastBackupRecorder(context.host(), run().audit().applier()).update(open, listing);
    return UnownedBackups.find(
            policy.id(),
            settings,
            volumes(context.system().basicInventory()),
            listing,
            open.catalog().read())
        .warning(context.configuration().commandOptions());
  }

  /// The backups of this policy that this installation wrote, adopted or inherited.
  List<VolumeBackup> backups(Predicate<VolumeBackup> filter) throws StorageException {
    var listing = session().list();
    var catalog = context.catalog().read();
    return listing
        .filter(backup -> settings.id().equals(backup.policy()) && catalog.knows(backup.version()))
        .filter(filter)
        .backups();
  }

  /// The [histories][VolumeBackup#history] of the policy's volumes.
  Set<String> histories(Inventory inventory) {
    return volumes(inventory).stream().map(VolumeBackup::historyOf).collect(Collectors.toSet());
  }

  /// Adds and removes holds of a snapshot.
  void changeHolds(Volume snapshot, List<String> added, List<String> removed)
      throws StorageException {
    var add = added.stream().map(VolumeTags::hold).collect(Collectors.toCollection(TreeSet::new));
    var remove =
        removed.stream().map(VolumeTags::hold).collect(Collectors.toCollection(TreeSet::new));
    run()
        .audit()
        .applier()
        .applyOrThrow(context.system(), new Change.SetTags(snapshot.uuid(), add, remove));
  }

  /// Cancels work when the agent stops or the configuration no longer asks for it.
  ProgressMonitor progress() {
    return new ProgressMonitor() {
      @Override
      public void report(String activity, long done, long total) {
        ThreadLivenessTracker.progress();
        listener.report(activity, done, total);
      }

      @Override
      public void waiting(String reason) {
        ThreadLivenessTracker.progress();
        System.getLogger(BackupDestination.class.getName()).log(System.Logger.Level.INFO, reason);
        listener.waiting(reason);
      }

      @Override
      public boolean isCancelled() {
        return context.isStopping()
            || listener.isCancelled()
            || context.configuration().policies().stream()
                .filter(any -> any.enabled() || !policy.settings().enabled())
                .noneMatch(any -> any.backups().contains(settings));
      }
    };
  }

  @Override
  public void close() {
    if (session != null) {
      session.close();
    }
  }
}
