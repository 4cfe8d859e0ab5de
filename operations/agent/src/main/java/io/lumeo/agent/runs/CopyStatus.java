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
/// @param from the host that has the snapshots
/// @param begunAt when replication was first attempted
/// @param upTo all that is wanted up to then is there; null as long as a volume has no copy
public record CopyStatus(
    CopySettings copies, String from, Instant begunAt, @Nullable Instant upTo) {

  /// Those of a policy, of one host's snapshots.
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
