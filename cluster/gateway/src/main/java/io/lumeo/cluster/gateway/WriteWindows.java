package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.Replica;
import java.util.HashMap;
import java.util.Map;

/// The [Window]s of one volume's writes: one for each datanode, so that a slow one falls behind the
/// others and is found.
final class WriteWindows {
  /// 8 MiB in blocks of 256 KiB: a datanode receives the next batches while it writes one.
  private static final int BLOCKS = 32;

  private final long sizeBytes;
  private final Map<String, Window> byDatanode = new HashMap<>();

  WriteWindows(Geometry geometry) {
    this.sizeBytes = (long) BLOCKS * geometry.blockBytes();
  }

  Window to(Replica replica) {
    return byDatanode.computeIfAbsent(replica.node(), _ -> new Window(sizeBytes));
  }
}
