package io.lumeo.simulation;

import io.lumeo.cluster.protocol.ClusterException;
import java.util.HashSet;
import java.util.Set;

/// Tracks the disk faults of one run, and therefore the failures that the contract allows.
final class AllowedFailures {
  private final SimulatedCluster cluster;
  private final Set<String> lostDisks = new HashSet<>();
  private boolean filled;
  private boolean rotten;
  private boolean takenOut;

  AllowedFailures(SimulatedCluster cluster) {
    this.cluster = cluster;
  }

  void diskFilled() {
    filled = true;
  }

  void bitFlipped() {
    rotten = true;
  }

  /// Until its datanode restarts.
  void diskOffline() {
    takenOut = true;
  }

  void diskLost(String datanode) {
    lostDisks.add(datanode);
  }

  boolean hasLostDisk(String datanode) {
    return lostDisks.contains(datanode);
  }

  boolean isRotten() {
    return rotten;
  }

  /// Fails unless a client of this volume may meet this failure.
  void check(String volume, ClusterException failure) {
    boolean excused =
        switch (failure.code()) {
          case LEASE_LOST -> true;
          case NO_SPACE -> filled || !lostDisks.isEmpty() || (takenOut && isCapacityTierOffline());
          case DAMAGED -> rotten || ((takenOut || !lostDisks.isEmpty()) && isOfLostExtent(failure));
          default -> cluster.state().volume(volume).isEmpty() || rotten || !lostDisks.isEmpty();
        };
    if (!excused) {
      throw new AssertionError(
          "%s failed a request unexpectedly: %s"
              .formatted(volume, SimulationTrace.outcome(null, failure)));
    }
  }

  /// Whether some datanode has only its small performance tier left.
  private boolean isCapacityTierOffline() {
    return cluster.state().nodes().stream()
        .map(node -> cluster.datanode(node.id()).status())
        .filter(status -> status.performance() != null)
        .anyMatch(status ->
            status.disks().stream()
                .allMatch(disk -> disk.performance() == (disk.failure() == null)));
  }

  private static boolean isOfLostExtent(ClusterException failure) {
    return String.valueOf(failure.getMessage()).matches(".*(are lost|lost all its replicas).*");
  }
}
