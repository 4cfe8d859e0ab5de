package io.lumeo.storage;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// What a volume costs and why, and what would change that. Costs are bytes of the pool, over all
/// replicas.
///
/// @param mappedBytes about how much of its size holds data
/// @param uniqueBytes what only it refers to
/// @param sharedBytes what it shares with snapshots or clones
/// @param debtBytes what it should have reserved and could not, as the pool was too full
/// @param parts their costs add up to its unique and shared bytes
public record SpaceExplanation(
    String uuid,
    String name,
    long sizeBytes,
    long mappedBytes,
    long uniqueBytes,
    long sharedBytes,
    long debtBytes,
    List<Part> parts,
    List<Effect> effects,
    List<DiskLoss> diskLosses) {
  /// The extents of one kind.
  ///
  /// @param thin whether they cost what they hold; otherwise they cost their whole size
  /// @param replicas of all of them together
  /// @param heldBytes the data in them, over all replicas
  public record Part(
      boolean thin, boolean shared, int extents, int replicas, long heldBytes, long costBytes) {}

  /// What could be done to the volume.
  public enum Action {
    SNAPSHOT,
    THIN_CLONE,
    THICK_CLONE,
    DELETE
  }

  /// By how much an action would change the used space of the pool; negative if it frees some.
  ///
  /// @param settledBytes in all, once the system has counted again
  /// @param firstWriteBytes further, when every extent that it makes shared has been written
  /// @param refusal why it would be refused, or null
  public record Effect(
      Action action,
      long atOnceBytes,
      long settledBytes,
      long firstWriteBytes,
      @Nullable String refusal) {}

  /// What losing a disk would mean.
  ///
  /// @param extents of this volume on the disk's node
  /// @param onlyReplicas of those, the ones that have no other replica
  /// @param remainingBytes the size that the pool would have left
  /// @param repairable whether the other disks could take what it holds
  public record DiskLoss(
      String node,
      String disk,
      int extents,
      int onlyReplicas,
      long remainingBytes,
      boolean repairable) {}
}
