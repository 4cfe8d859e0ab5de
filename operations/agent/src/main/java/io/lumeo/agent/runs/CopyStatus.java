package io.lumeo.agent.runs;

import io.lumeo.agent.RecurringTask;
import io.lumeo.agent.RunHistory;
import io.lumeo.configuration.settings.CopySettings;
import io.lumeo.configuration.settings.PolicySettings;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Replication progress of one policy from one host to another.
///
/// @param from the source host
/// @param begunAt when replication was first attempted
/// @param upTo the time up to which all required snapshots are replicated; null while any volume
///     has no copy
public record CopyStatus(
    CopySettings copies, String from, Instant begunAt, @Nullable Instant upTo) {

  /// Returns a policy's replication statuses for one source host.
  public static List<CopyStatus> of(RunHistory runs, PolicySettings policy, String host) {
    return policy.copies().stream().flatMap(copies -> of(runs, copies, host).stream()).toList();
  }

  private static Optional<CopyStatus> of(RunHistory runs, CopySettings copies, String host) {
    var task = RecurringTask.copy(copies.id());
    return runs.firstSeen(task, host)
        .map(begunAt ->
            new CopyStatus(
                copies,
                host,
                begunAt,
                runs.findHandledUpTo(task, host)
                    .filter(SnapshotReplicator::isReached)
                    .orElse(null)));
  }
}
