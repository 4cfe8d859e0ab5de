package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.Replica;
import io.lumeo.cluster.protocol.Slot;
import io.lumeo.cluster.protocol.Timings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// A gateway's view of the datanodes: read preference, flow-control windows and write throttling.
final class Datanodes {
  /// 8 MiB in blocks of 256 KiB: a datanode receives the next batches while it writes one.
  private static final int WINDOW_BLOCKS = 32;

  private final EventLoop loop;
  private final String host;
  private final long avoidNanos;
  private final Map<String, Long> avoidedUntil = new HashMap<>();
  private final long windowBytes;
  private final Map<String, Window> windows = new HashMap<>();
  private List<String> down = List.of();
  private List<String> throttled = List.of();
  private List<String> asyncWal = List.of();

  Datanodes(EventLoop loop, String host, Geometry geometry, Timings timings) {
    this.loop = loop;
    this.host = host;
    this.windowBytes = (long) WINDOW_BLOCKS * geometry.blockBytes();
    this.avoidNanos = timings.down().toNanos();
  }

  void update(MasterRequest.Renewed news) {
    down = news.down();
    throttled = news.throttled();
    asyncWal = news.asyncWal();
  }

  /// Temporarily deprioritizes a slow or unresponsive datanode.
  void avoid(Replica replica) {
    avoidedUntil.put(replica.node(), loop.nanos() + avoidNanos);
  }

  /// Orders replicas for reading: responsive ones first, then local ones. Ties rotate by pid, which
  /// spreads a volume's reads over all datanodes.
  List<Replica> forReading(Slot slot) {
    var replicas = new ArrayList<>(slot.current());
    Collections.rotate(replicas, Long.hashCode(slot.pid()));
    replicas.sort(Comparator.comparingInt(this::distance));
    return replicas;
  }

  /// The window shared by all writes to the replica's datanode.
  Window window(Replica replica) {
    return windows.computeIfAbsent(replica.node(), _ -> new Window(windowBytes));
  }

  boolean throttles(Slot slot) {
    return !throttled.isEmpty()
        && slot.current().stream().anyMatch(replica -> throttled.contains(replica.node()));
  }

  /// Whether every replica is on a datanode with `wal_sync_mode: async`.
  boolean areAllAsync(Slot slot) {
    return !asyncWal.isEmpty()
        && !slot.current().isEmpty()
        && slot.current().stream().allMatch(replica -> asyncWal.contains(replica.node()));
  }

  private int distance(Replica replica) {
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
