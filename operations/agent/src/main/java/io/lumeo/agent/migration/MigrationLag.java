package io.lumeo.agent.migration;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.runs.ReplicationBacklog;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.storage.naming.Timeline;
import java.time.Instant;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The replication lag of a [VolumeMigration].
///
/// @param isFinishing whether a cutover has started and not ended
/// @param copiedUpTo the creation time of the newest fully replicated snapshot, or null
/// @param pendingBytes the difference between that and the newest snapshot, excluding later writes;
///   null if there is no snapshot
public record MigrationLag(
    boolean isFinishing, @Nullable Instant copiedUpTo, @Nullable Long pendingBytes) {

  /// Measures the lag without changing anything.
  public static MigrationLag of(VolumeMigration migration, ManagedHost source, ManagedHost target)
      throws StorageException {
    var here = source.system().basicInventory();
    var there = SnapshotCopyTarget.on(target, migration.copies().pool());
    var policy = ResolvedPolicy.of(migration.policy());
    var newest =
        Timeline.ofSnapshots(ReplicationBacklog.policySnapshots(policy, here))
            .oldestFirst()
            .reversed()
            .stream()
            .findFirst();
    var copier =
        new SnapshotCopier(
            source.system(),
            target.system(),
            (_, change) -> {
              throw new AssertionError("estimating a transfer must not apply a change: " + change);
            });
    return new MigrationLag(
        migration.isFenced(here),
        ReplicationBacklog.replicatedUpTo(
                policy, Set.of(migration.settings().volume()), here, there)
            .orElse(null),
        newest.isEmpty()
            ? null
            : copier.preview(newest.get().uuid(), there.pool().uuid()).delta().bytes());
  }
}
