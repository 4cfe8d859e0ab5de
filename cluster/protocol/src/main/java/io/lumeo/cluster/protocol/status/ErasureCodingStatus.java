package io.lumeo.cluster.protocol.status;

import java.util.List;

/// Cluster-wide erasure coding statistics.
///
/// @param codes the schemes used by a rule or a segment
/// @param machines the number of machines with a datanode in service
/// @param waiting the reasons why due segments are still replicated
public record ErasureCodingStatus(
    List<SchemeUsage> codes,
    int machines,
    int segmentsBeingEncoded,
    List<ClusterStatus.WaitReason> waiting) {
  /// The space usage of one k+m scheme.
  ///
  /// @param dataBytes the data in its erasure-coded segments
  /// @param storedBytes the size of their fragments on the datanodes
  /// @param usableBytes the cluster's usable capacity if all data used this scheme: capacity minus
  ///   reserve, times k / (k + m); 0 if there are too few machines
  public record SchemeUsage(
      int data, int parity, long segments, long dataBytes, long storedBytes, long usableBytes) {}
}
