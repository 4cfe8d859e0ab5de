package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.term.TermScheduler;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The backoff state after a replica copy or removal has failed.
///
/// @param reason a message for users; null if the operation only lost a race
/// @param avoid the targets that failed, which are retried only when no other is left
record RepairBackoff(long nanos, @Nullable String reason, Set<String> avoid) {
  private static final Logger LOG = System.getLogger(RepairBackoff.class.getName());

  /// Avoids a target from the second failure on, because the first is often caused by a source.
  static RepairBackoff of(
      long nanos, String node, ClusterException failure, @Nullable RepairBackoff previous) {
    var avoid = new TreeSet<>(previous == null ? Set.of() : previous.avoid());
    var code = failure.code();
    if (code == Code.STALE || code == Code.NOT_LEADER) {
      return new RepairBackoff(nanos, null, avoid);
    }
    if (previous != null || code == Code.NO_SPACE) {
      avoid.add(node);
    }
    if (code == Code.BUSY) {
      return new RepairBackoff(nanos, failure.getMessage(), avoid);
    }
    // The failure detector reports unreachable datanodes.
    LOG.log(
        code == Code.UNREACHABLE ? Level.DEBUG : Level.WARNING,
        () -> "error copying to datanode " + node + ": " + failure.getMessage());
    var reason =
        switch (code) {
          case NO_SPACE -> "datanode %s is full; delete snapshots, or add a disk or a datanode";
          case DAMAGED ->
              "datanode %s found a block that is damaged in every replica; overwrite the"
                  + " block or restore the volume";
          default -> "cannot copy to datanode %s; check its log and its network";
        };
    return new RepairBackoff(nanos, reason.formatted(node), avoid);
  }

  boolean isActive(TermScheduler term) {
    return !term.hasElapsed(
        reason == null ? term.timings().heartbeat() : term.timings().replica(), nanos);
  }

  RepairBackoff withoutExclusions() {
    return new RepairBackoff(nanos, reason, Set.of());
  }
}
