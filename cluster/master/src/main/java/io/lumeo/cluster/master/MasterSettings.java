package io.lumeo.cluster.master;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.ProtocolVersion;
import java.util.function.Function;
import java.util.function.Supplier;

/// The configuration of a master.
///
/// @param minMasterVersion the lowest protocol version among the masters, which must be able to
///   read every log entry
/// @param requiredVersion the first version whose masters can read a command
/// @param heapBytes the maximum heap size of this master
public record MasterSettings(
    String clusterUuid,
    ClusterTimeouts timings,
    Supplier<ProtocolVersion> minMasterVersion,
    Function<ClusterMetadataCommand, ProtocolVersion> requiredVersion,
    long heapBytes) {
  /// Returns the limit on the metadata's estimated heap usage. The metadata must fit twice while a
  /// master loads the leader's snapshot, and a quarter of the heap remains for everything else.
  public long metadataLimitBytes() {
    return heapBytes / 8 * 3;
  }
}
