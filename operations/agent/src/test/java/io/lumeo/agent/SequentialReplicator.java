package io.lumeo.agent;

import io.lumeo.agent.runs.SnapshotReplicator;
import io.lumeo.configuration.settings.SnapshotCopySettings;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;

/// Runs the replication loops of a host one after the other.
public final class SequentialReplicator {
  private final JobRunContext context;
  private final SnapshotReplicator replicator;

  public SequentialReplicator(
      JobRunContext context, Function<String, Optional<ManagedHost>> hosts) {
    this.context = context;
    replicator = new SnapshotReplicator(context, hosts);
  }

  /// Returns when the next round is due.
  public Instant round() throws IOException {
    var here = context.system().basicInventory();
    replicator.cleanUp(here);
    var times = new TreeSet<>(List.of(Instant.MAX));
    for (var destination :
        context.configuration().policies().stream()
            .flatMap(policy -> policy.copies().stream())
            .map(SnapshotCopySettings::to)
            .distinct()
            .toList()) {
      times.add(replicator.round(destination, here));
    }
    return times.first();
  }
}
