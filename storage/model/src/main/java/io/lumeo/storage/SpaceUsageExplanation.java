package io.lumeo.storage;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// A breakdown of a volume's space usage, with the predicted effect of operations. Costs are pool
/// bytes, including all replicas.
///
/// @param mappedBytes the approximate amount of data in the volume
/// @param uniqueBytes space referenced only by this volume
/// @param sharedBytes space shared with snapshots or clones
/// @param debtBytes space that could not be reserved because the pool was too full
/// @param parts their costs add up to the unique and shared bytes
public record SpaceUsageExplanation(
    String uuid,
    String name,
    long sizeBytes,
    long mappedBytes,
    long uniqueBytes,
    long sharedBytes,
    long debtBytes,
    List<ExtentGroup> parts,
    List<ActionEffect> effects,
    List<DiskLossImpact> diskLosses) {
  /// The extents of one kind.
  ///
  /// @param thin whether they cost only their data; otherwise they cost their full size
  /// @param replicas the total number of their replicas
  /// @param heldBytes their data, including all replicas
  public record ExtentGroup(
      boolean thin, boolean shared, int extents, int replicas, long heldBytes, long costBytes) {}

  /// An operation whose effect is predicted.
  public enum Action {
    SNAPSHOT,
    THIN_CLONE,
    THICK_CLONE,
    DELETE
  }

  /// The change in used pool space that an action would cause; negative if it frees space.
  ///
  /// @param eventualBytes the total change after the system has recomputed its accounting
  /// @param firstWriteBytes the additional cost once every newly shared extent has been written
  /// @param refusal the reason why it would be rejected, or null
  public record ActionEffect(
      Action action,
      long immediateBytes,
      long eventualBytes,
      long firstWriteBytes,
      @Nullable String refusal) {}

  /// The impact of losing a disk.
  ///
  /// @param extents the number of this volume's extents on the disk's node
  /// @param onlyReplicas the number of those that have no other replica
  /// @param remainingBytes the pool's remaining capacity
  /// @param repairable whether the other disks could hold the disk's data
  public record DiskLossImpact(
      String node,
      String disk,
      int extents,
      int onlyReplicas,
      long remainingBytes,
      boolean repairable) {}
}
