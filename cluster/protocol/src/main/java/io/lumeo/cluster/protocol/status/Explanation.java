package io.lumeo.cluster.protocol.status;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// What a volume costs and why, and what would change that. Sizes are bytes, over all replicas.
///
/// @param parts its extents by kind; their costs add up to its shared and unique bytes
public record Explanation(
    VolumeInfo volume,
    List<Part> parts,
    Effect snapshot,
    Effect thinClone,
    Effect thickClone,
    Effect deletion,
    List<DiskLoss> diskLosses) {
  /// The extents of one kind.
  ///
  /// @param replicas of all these extents together
  /// @param heldBlocks over all replicas
  public record Part(
      boolean thin, boolean shared, int extents, int replicas, long heldBlocks, long costBytes) {}

  /// By how much the cluster's allocated bytes would change.
  ///
  /// @param settledBytes in all, after the next scan and the datanodes' reports
  /// @param firstWriteBytes further, in all, when each extent that it makes shared is first written
  /// @param refusal why it would be refused, or null
  public record Effect(
      long atOnceBytes, long settledBytes, long firstWriteBytes, @Nullable String refusal) {}

  /// What losing a disk would mean.
  ///
  /// @param extents of this volume on its datanode
  /// @param onlyReplicas of those, the ones with no other current replica
  /// @param validBytes the capacity that the cluster would have left
  /// @param repairable whether the other datanodes could take what it holds
  public record DiskLoss(
      String node,
      String disk,
      int extents,
      int onlyReplicas,
      long validBytes,
      boolean repairable) {}
}
