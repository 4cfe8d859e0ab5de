package io.lumeo.agent.migration;

import io.lumeo.agent.RunContext;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.configuration.Configuration;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.plan.ChangeLocks;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/// The locks by which the runs of a [Migration]'s policy and a person's work on it take turns, in
/// one process or in several. For one thread.
///
/// There is one for its snapshots, one for the retention of its copies and one for copying, so that
/// a long copy delays no snapshot. A run takes its own or does nothing; a person waits for all. A
/// fourth is held by a cancel, which so tells a waiting finish to give way.
public final class MigrationLocks implements AutoCloseable {
  /// When a run that found its lock taken tries again.
  public static final Duration RETRY = Duration.ofMinutes(1);

  private final ChangeLocks locks;
  private final Deque<ChangeLocks.Held> held = new ArrayDeque<>();

  /// Holds none yet.
  MigrationLocks(Configuration configuration) {
    this.locks = new ChangeLocks(configuration.state());
  }

  static String ofSnapshots(Migration migration) {
    return migration.id() + ".snapshots";
  }

  public static String ofCopying(Migration migration) {
    return migration.id();
  }

  static String ofCancelling(Migration migration) {
    return migration.id() + ".cancel";
  }

  /// Whether a cancel is waiting for the other locks.
  static boolean isCancelWaiting(RunContext context, Migration migration) throws StorageFailure {
    try (var look = new MigrationLocks(context.configuration())) {
      return !look.add(ofCancelling(migration));
    }
  }

  /// Copying comes last: no new snapshot then keeps the agent at it.
  static List<String> all(Migration migration) {
    return List.of(ofSnapshots(migration), migration.copies().id(), ofCopying(migration));
  }

  /// Takes what a run needs that makes or deletes a policy's snapshots on a host: nothing, unless
  /// they are a migration's.
  ///
  /// @return empty if the run must not be made now
  public static Optional<MigrationLocks> forRun(RunContext context, ResolvedPolicy policy)
      throws StorageFailure {
    var own = Migration.of(policy.settings());
    if (own.isPresent() && own.get().source().host().matches(context.name())) {
      return take(context, own.get(), ofSnapshots(own.get()));
    }
    for (var migration : Migration.allOf(context.configuration())) {
      if (migration.copies().id().equals(policy.id())) {
        return take(context, migration, policy.id());
      }
    }
    return Optional.of(new MigrationLocks(context.configuration()));
  }

  /// The same for a run that a person has asked for.
  public static MigrationLocks forRunByHand(RunContext context, ResolvedPolicy policy)
      throws StorageFailure {
    return forRun(context, policy)
        .orElseThrow(() ->
            new StorageFailure.Busy(
                "somebody is working on the migration of policy '%s'; try again later"
                    .formatted(policy.id())));
  }

  /// Takes one lock for a run, which may have been planned before the migration ended.
  ///
  /// @return empty if somebody has it, or the migration has ended
  public static Optional<MigrationLocks> take(RunContext context, Migration migration, String name)
      throws StorageFailure {
    var taken = new MigrationLocks(context.configuration());
    if (!taken.add(name)) {
      return Optional.empty();
    }
    if (context.configuration().policyIds().contains(migration.id())) {
      return Optional.of(taken);
    }
    try (taken) {
      taken.forget(migration);
      return Optional.empty();
    }
  }

  /// Takes one more, if it is free.
  boolean add(String name) throws StorageFailure {
    var lock = locks.takeIfFree(name, name);
    lock.ifPresent(held::push);
    return lock.isPresent();
  }

  /// Deletes the files of a migration that has ended.
  void forget(Migration ended) throws StorageFailure {
    for (var name : all(ended)) {
      locks.forget(name);
    }
    locks.forget(ofCancelling(ended));
  }

  @Override
  public void close() throws StorageFailure {
    if (!held.isEmpty()) {
      try {
        held.pop().close();
      } finally {
        close();
      }
    }
  }
}
