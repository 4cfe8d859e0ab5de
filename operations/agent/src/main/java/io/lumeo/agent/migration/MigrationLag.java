package io.lumeo.agent.migration;

import io.lumeo.agent.HostSetup;
import io.lumeo.agent.runs.CopyBacklog;
import io.lumeo.agent.runs.CopyTarget;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.storage.StorageFailure;
import java.time.Instant;
import java.util.Comparator;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// How far the copy of a [Migration] is behind its volume.
///
/// @param isFinishing whether a finish has begun and not ended
/// @param copiedUpTo when the newest snapshot was taken that has a whole copy; null if none has
/// @param toCarryBytes what the newest snapshot differs by from that; null if there is none. What
///   was written since then is not known
public record MigrationLag(
    boolean isFinishing, @Nullable Instant copiedUpTo, @Nullable Long toCarryBytes) {

  /// Looks at both sides. Nothing is changed.
  public static MigrationLag of(Migration migration, HostSetup source, HostSetup target)
      throws StorageFailure {
    var here = source.system().outline();
    var there = CopyTarget.on(target, migration.copies().pool());
    var policy = ResolvedPolicy.of(migration.policy());
    var newest =
        CopyBacklog.made(policy, here).stream().max(Comparator.comparing(SnapshotCopier::takenAt));
    var copier =
        new SnapshotCopier(
            source.system(),
            target.system(),
            (_, change) -> {
              throw new AssertionError("a proposal changes nothing: " + change);
            });
    return new MigrationLag(
        migration.isFenced(here),
        CopyBacklog.reached(policy, Set.of(migration.settings().volume()), here, there)
            .orElse(null),
        newest.isEmpty()
            ? null
            : copier.propose(newest.get().uuid(), there.pool().uuid()).delta().bytes());
  }
}
