package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// A gateway's view of the datanodes: read preference, flow-control windows and write throttling.
final class DatanodeTracker {
  /// 8 MiB in blocks of 256 KiB: a datanode receives the next batches while it writes one.
  private static final int WINDOW_BLOCKS = 32;

  private final EventLoop loop;
  private final String host;
  private final long avoidNanos;
  private final Map<String, Long> avoidedUntil = new HashMap<>();
  private final long windowBytes;
  private final Map<String, FlowControlWindow> windows = new HashMap<>();
  private List<String> down = List.of();
  private List<String> throttled = List.of();
  private List<String> asyncWal = List.of();

  DatanodeTracker(EventLoop loop, String host, ExtentGeometry geometry, ClusterTimeouts timings) {
    this.loop = loop;
    this.host = host;
    this.windowBytes = (long) WINDOW_BLOCKS * geometry.blockBytes();
    this.avoidNanos = timings.down().toNanos();
  }

  void update(MasterRequest.RenewLeasesReply reply) {
    down = reply.down();
    throttled = reply.throttled();
    asyncWal = reply.asyncWal();
  }

  /// Temporarily deprioritizes a slow or unresponsive datanode.
  void avoid(ReplicaLocation replica) {
    avoidedUntil.put(replica.node(), loop.nanos() + avoidNanos);
  }

  /// Orders replicas for reading: responsive ones first, then local ones. Ties rotate by pid, which
  /// spreads a volume's reads over all datanodes.
  List<ReplicaLocation> readOrder(ExtentMapEntry slot) {
    var replicas = new ArrayList<>(slot.current());
    Collections.rotate(replicas, Long.hashCode(slot.pid()));
    replicas.sort(Comparator.comparingInt(this::distance));
    return replicas;
  }

  /// The window shared by all writes to the replica's datanode.
  FlowControlWindow window(ReplicaLocation replica) {
    return windows.computeIfAbsent(replica.node(), _ -> new FlowControlWindow(windowBytes));
  }

  boolean isThrottled(ExtentMapEntry slot) {
    return !throttled.isEmpty()
        && slot.current().stream().anyMatch(replica -> throttled.contains(replica.node()));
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
