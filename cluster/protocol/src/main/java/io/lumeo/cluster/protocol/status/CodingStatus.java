package io.lumeo.cluster.protocol.status;

import java.util.List;

/// The erasure coding of a cluster in figures.
///
/// @param codes those that a rule names or a segment has
/// @param machines that have a datanode in service
/// @param waiting why segments that are due stay replicated
public record CodingStatus(
    List<Code> codes, int machines, int segmentsBeingCoded, List<ClusterStatus.Wait> waiting) {
  /// One k+m.
  ///
  /// @param dataBytes what its coded segments hold
  /// @param storedBytes what their fragments take on the datanodes
  /// @param usableBytes what the cluster would hold if all were coded so: its capacity without the
  ///   reserve, times k / (k + m). 0 if it has too few machines
  public record Code(
      int data, int parity, long segments, long dataBytes, long storedBytes, long usableBytes) {}
}
