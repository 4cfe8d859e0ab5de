package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunHistory;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.SnapshotCopySettings;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Replication progress of one policy from one host to another.
///
/// @param from the source host
/// @param begunAt when replication was first attempted
/// @param upTo the time up to which all required snapshots are replicated; null while any volume
///   has no copy
public record SnapshotCopyStatus(
    SnapshotCopySettings copies, String from, Instant begunAt, @Nullable Instant upTo) {

  /// Returns a policy's replication statuses for one source host.
  public static List<SnapshotCopyStatus> of(
      JobRunHistory runs, PolicySettings policy, String host) {
    return policy.copies().stream().flatMap(copies -> of(runs, copies, host).stream()).toList();
  }

  private static Optional<SnapshotCopyStatus> of(
      JobRunHistory runs, SnapshotCopySettings copies, String host) {
    var task = RecurringHostJob.copy(copies.id());
    return runs.firstSeen(task, host)
        .map(begunAt ->
            new SnapshotCopyStatus(
                copies,
                host,
                begunAt,
                runs.findHandledUpTo(task, host)
                    .filter(SnapshotReplicator::isReached)
                    .orElse(null)));
  }
}
