package io.lumeo.cluster.protocol.status;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// A breakdown of a volume's space usage, with the effect of possible changes. Sizes are in bytes
/// and include all replicas.
///
/// @param parts the extents by kind; their costs add up to the volume's shared and unique bytes
public record VolumeSpaceBreakdown(
    VolumeInfo volume,
    List<ExtentGroup> parts,
    SpaceEffect snapshot,
    SpaceEffect thinClone,
    SpaceEffect thickClone,
    SpaceEffect deletion,
    List<DiskLossImpact> diskLosses) {
  /// The extents of one kind.
  ///
  /// @param replicas the total replica count of these extents
  /// @param heldBlocks the total over all replicas
  public record ExtentGroup(
      boolean thin, boolean shared, int extents, int replicas, long heldBlocks, long costBytes) {}

  /// The change in the cluster's allocated bytes that an operation would cause.
  ///
  /// @param eventualBytes the total change after the next scan and datanode reports
  /// @param firstWriteBytes the additional change once every newly shared extent has been written
  /// @param refusal the reason why the operation would be rejected, or null
  public record SpaceEffect(
      long immediateBytes, long eventualBytes, long firstWriteBytes, @Nullable String refusal) {}

  /// The impact of losing a disk.
  ///
  /// @param extents the volume's extents on the disk's datanode
  /// @param onlyReplicas how many of them have no other current replica
  /// @param validBytes the remaining cluster capacity
  /// @param repairable whether the other datanodes could absorb the disk's data
  public record DiskLossImpact(
      String node,
      String disk,
      int extents,
      int onlyReplicas,
      long validBytes,
      boolean repairable) {}
}
