package io.lumeo.agent.migration;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.storage.plan.PoolLockManager;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/// The locks that serialize a [VolumeMigration]'s scheduled runs and manual operations, within and
/// across processes. Not thread-safe.
///
/// Snapshots, retention of copies and copying each have a lock, so that a long copy delays no
/// snapshot. A scheduled run takes its own lock or is skipped; a manual operation waits for all. A
/// cancel holds a fourth lock, which makes a waiting cutover abort.
public final class MigrationLocks implements AutoCloseable {
  /// When a run that found its lock taken tries again.
  public static final Duration RETRY = Duration.ofMinutes(1);

  private final PoolLockManager locks;
  private final Deque<PoolLockManager.HeldLock> held = new ArrayDeque<>();

  /// Holds none yet.
  MigrationLocks(Configuration configuration) {
    this.locks = new PoolLockManager(configuration.state());
  }

  static String ofSnapshots(VolumeMigration migration) {
    return migration.id() + ".snapshots";
  }

  public static String ofCopying(VolumeMigration migration) {
    return migration.id();
  }

  static String ofCancelling(VolumeMigration migration) {
    return migration.id() + ".cancel";
  }

  /// Whether a cancel is waiting for the other locks.
  static boolean isCancelWaiting(JobRunContext context, VolumeMigration migration)
      throws StorageException {
    try (var probe = new MigrationLocks(context.configuration())) {
      return !probe.add(ofCancelling(migration));
    }
  }

  /// The copy lock comes last, so that no new snapshot can keep the agent copying.
  static List<String> all(VolumeMigration migration) {
    return List.of(ofSnapshots(migration), migration.copies().id(), ofCopying(migration));
  }

  /// Acquires the lock for a run that creates or deletes a policy's snapshots. Only migrations need
  /// one.
  ///
  /// @return empty if the run must be skipped
  public static Optional<MigrationLocks> forRun(JobRunContext context, ResolvedPolicy policy)
      throws StorageException {
    var own = VolumeMigration.of(policy.settings());
    if (own.isPresent() && own.get().source().host().matches(context.name())) {
      return tryAcquire(context, own.get(), ofSnapshots(own.get()));
    }
    for (var migration : VolumeMigration.allOf(context.configuration())) {
      if (migration.copies().id().equals(policy.id())) {
        return tryAcquire(context, migration, policy.id());
      }
    }
    return Optional.of(new MigrationLocks(context.configuration()));
  }

  /// Acquires the lock for a manual run.
  ///
  /// @throws StorageException if the lock is held or its file cannot be used
  public static MigrationLocks forManualRun(JobRunContext context, ResolvedPolicy policy)
      throws StorageException {
    return forRun(context, policy)
        .orElseThrow(() ->
            new StorageException.Busy(
                "the migration of policy '%s' is locked by another operation; try again later"
                    .formatted(policy.id())));
  }

  /// Tries to acquire one lock for a run, which may have been planned before the migration ended.
  ///
  /// @return empty if the lock is held or the migration has ended
  public static Optional<MigrationLocks> tryAcquire(
      JobRunContext context, VolumeMigration migration, String name) throws StorageException {
    var taken = new MigrationLocks(context.configuration());
    if (!taken.add(name)) {
      return Optional.empty();
    }
    if (context.configuration().policyIds().contains(migration.id())) {
      return Optional.of(taken);
    }
    try (taken) {
      taken.deleteLockFiles(migration);
      return Optional.empty();
    }
  }

  /// Takes one more, if it is free.
  boolean add(String name) throws StorageException {
    var lock = locks.tryAcquire(name, name);
    lock.ifPresent(held::push);
    return lock.isPresent();
  }

  /// Deletes the files of a migration that has ended.
  void deleteLockFiles(VolumeMigration ended) throws StorageException {
    for (var name : all(ended)) {
      locks.delete(name);
    }
    locks.delete(ofCancelling(ended));
  }

  @Override
  public void close() throws StorageException {
    if (!held.isEmpty()) {
      try {
        held.pop().close();
      } finally {
        close();
      }
    }
  }
}
