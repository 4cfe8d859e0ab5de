package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A naive datanode: each replica is a map from its blocks to the writes that filled them.
public final class ModelDatanode {
  private static final class ModelReplica {
    final Map<Integer, Long> blocks = new HashMap<>();
    boolean thin;
    long provisioned;
  }

  final String id;
  public long capacityBytes;
  long failedBytes;
  DatanodeStatus.@Nullable TierUsage tier;

  private final String host;
  private final String zone;
  private final ExtentGeometry geometry;
  private final TreeMap<Long, ModelReplica> replicas = new TreeMap<>();
  private long version;

  ModelDatanode(String id, String host, String zone, ExtentGeometry geometry, long capacityBytes) {
    this.id = id;
    this.host = host;
    this.zone = zone;
    this.geometry = geometry;
    this.capacityBytes = capacityBytes;
  }

  public void prepare(ExtentMetadata extent) {
    if (!replicas.containsKey(extent.pid())) {
      var parent = replicas.get(extent.origin());
      make(extent, parent == null ? Map.of() : parent.blocks);
    }
  }

  void copy(ExtentMetadata extent, ModelDatanode source) {
    make(extent, source.held(extent.pid()).blocks);
  }

  public void write(long pid, int block, long content) {
    held(pid).blocks.put(block, content);
  }

  void provision(ExtentMetadata extent) {
    var held = held(extent.pid());
    if (extent.provisionIndex() >= held.provisioned) {
      held.thin = extent.thin();
      held.provisioned = extent.provisionIndex();
    }
  }

  void collectGarbage(ClusterState state) {
    replicas.keySet().removeIf(pid -> !state.shouldKeepReplica(pid, id));
  }

  ClusterMetadataCommand.ReportDatanode report(long seenDecision) {
    var owners = new HashMap<Long, Integer>();
    replicas
        .values()
        .forEach(held -> held.blocks.values().forEach(each -> owners.merge(each, 1, Integer::sum)));
    var seen = new HashSet<Long>();
    var usages = new ArrayList<ClusterMetadataCommand.ReplicaUsage>();
    long thinBytes = 0;
    for (var entry : replicas.entrySet()) {
      var held = entry.getValue();
      var own = held.blocks.values().stream().filter(seen::add).toList();
      int shared = (int) own.stream().filter(each -> owners.getOrDefault(each, 0) > 1).count();
      usages.add(
          new ClusterMetadataCommand.ReplicaUsage(
              entry.getKey(), own.size(), held.thin, held.provisioned, shared, held.blocks.size()));
      thinBytes += held.thin ? (long) own.size() * geometry.blockBytes() : 0;
    }
    var disks = new ArrayList<DatanodeStatus.DiskStatus>();
    disks.add(
        new DatanodeStatus.DiskStatus(
            "a", false, capacityBytes, (long) seen.size() * geometry.blockBytes(), null));
    if (failedBytes > 0) {
      disks.add(new DatanodeStatus.DiskStatus("b", false, failedBytes, 0, "I/O timed out"));
    }
    var status =
        new DatanodeStatus(id, id + ":1", host, zone, 1, ++version, thinBytes, disks, tier);
    return new ClusterMetadataCommand.ReportDatanode(status, seenDecision, usages);
  }

  private void make(ExtentMetadata extent, Map<Integer, Long> blocks) {
    var held = new ModelReplica();
    held.blocks.putAll(blocks);
    held.thin = extent.thin();
    replicas.put(extent.pid(), held);
  }

  private ModelReplica held(long pid) {
    return Objects.requireNonNull(replicas.get(pid));
  }
}
