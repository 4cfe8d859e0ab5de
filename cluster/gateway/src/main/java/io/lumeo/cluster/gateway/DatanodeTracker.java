package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.flow.FlowControlWindow;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/// A gateway's view of the datanodes: read preference and flow-control windows.
final class DatanodeTracker {

  private final EventLoop loop;
  private final String host;
  private final long avoidNanos;
  private final Map<String, Long> avoidedUntil = new HashMap<>();
  private final Function<String, FlowControlWindow> newWindow;
  private final Map<String, FlowControlWindow> bulkWindows = new HashMap<>();
  private final Map<String, FlowControlWindow> windows = new HashMap<>();
  private List<String> down = List.of();
  private List<String> asyncWal = List.of();

  DatanodeTracker(EventLoop loop, String host, ExtentGeometry geometry, ClusterTimeouts timings) {
    this.loop = loop;
    this.host = host;
    this.newWindow = _ -> new FlowControlWindow(loop, geometry, timings.targetLatency());
    this.avoidNanos = timings.down().toNanos();
  }

  void update(MasterRequest.RenewLeasesReply reply) {
    down = reply.down();
    asyncWal = reply.asyncWal();
  }

  /// Temporarily deprioritizes a slow or unresponsive datanode.
  void avoid(ReplicaLocation replica) {
    avoidedUntil.put(replica.node(), loop.nanos() + avoidNanos);
  }

  /// Orders replicas for reading: responsive ones first, then local ones. Ties rotate by slot,
  /// which spreads a volume's reads over all datanodes. The order survives a copy-on-write, so
  /// reads stay with the datanode that has promoted and cached the data.
  List<ReplicaLocation> readOrder(String volume, ExtentMapEntry slot) {
    var replicas = new ArrayList<>(slot.current());
    replicas.sort(Comparator.comparing(ReplicaLocation::node));
    Collections.rotate(replicas, volume.hashCode() + slot.index());
    replicas.sort(Comparator.comparingInt(this::distance));
    return replicas;
  }

  /// The window shared by all writes on one of the two connections to the replica's datanode.
  FlowControlWindow window(ReplicaLocation replica, boolean bulk) {
    return (bulk ? bulkWindows : windows).computeIfAbsent(replica.node(), newWindow);
  }

  /// The smallest bulk window of the extent's datanodes; 0 if it has none yet.
  long bulkWindowBytes(String volume, ExtentMapEntry slot) {
    return slot.current().stream()
        .mapToLong(replica -> window(replica, true).sizeBytes(volume))
        .min()
        .orElse(0);
  }

  /// Whether every replica is on a datanode with `wal_sync_mode: async`.
  boolean areAllAsync(ExtentMapEntry slot) {
    return !asyncWal.isEmpty()
        && !slot.current().isEmpty()
        && slot.current().stream().allMatch(replica -> asyncWal.contains(replica.node()));
  }

  private int distance(ReplicaLocation replica) {
    if (down.contains(replica.node())) {
      return 3;
    }
    var until = avoidedUntil.get(replica.node());
    if (until != null && until - loop.nanos() > 0) {
      return 2;
    }
    return replica.host().equals(host) ? 0 : 1;
  }
}
