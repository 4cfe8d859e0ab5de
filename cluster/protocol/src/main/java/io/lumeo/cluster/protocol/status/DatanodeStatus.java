package io.lumeo.cluster.protocol.status;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The status that a datanode sends with each heartbeat. Sizes are in bytes.
///
/// @param host the machine it runs on; replicas of an extent prefer different zones, then hosts
/// @param incarnation changes with every restart
/// @param version increases whenever a replica report changes
/// @param thinUsedBytes the space used by the replicas that the datanode considers thin
/// @param performance the performance tier as it limits placement and pinning; null if none of its
///   disks is online. Since protocol 1.4, its thin usage omits what the capacity tier has space
///   for; [#tier] has all of it
@RecordBuilder
public record DatanodeStatus(
    String node,
    String address,
    String host,
    String zone,
    long incarnation,
    long version,
    long thinUsedBytes,
    List<DiskStatus> disks,
    @Nullable TierUsage performance)
    implements DatanodeStatusRecordBuilder.With {

  /// Returns the usage of the performance tier, which is zero if all its disks have failed. Empty
  /// if the datanode has no such disk.
  public Optional<TierUsage> tier() {
    var fast = disks.stream().filter(DiskStatus::performance).toList();
    if (performance == null) {
      return fast.isEmpty() ? Optional.empty() : Optional.of(new TierUsage(0, 0, 0, 0));
    }
    long usedBytes = fast.stream().mapToLong(DiskStatus::usedBytes).sum();
    return Optional.of(
        new TierUsage(
            performance.validBytes(),
            Math.max(0, usedBytes - performance.thickUsedBytes()),
            performance.thickUsedBytes(),
            performance.thickReservedBytes()));
  }

  /// The status of a datanode's disk.
  ///
  /// @param capacityBytes less than configured if its file system lacks the space
  /// @param failure the reason why it was taken offline, or null
  public record DiskStatus(
      String name,
      boolean performance,
      long capacityBytes,
      long usedBytes,
      @Nullable String failure) {
    /// The [#failure] of a healthy disk that is offline because its file system is full.
    public static final String OUT_OF_SPACE = "ENOSPC";

    /// Whether it needs free space in its file system, not a replacement.
    public boolean isOutOfSpace() {
      return OUT_OF_SPACE.equals(failure);
    }
  }

  /// The usage of the performance tier: its working capacity, the space used by thin and pinned
  /// extents, and the space reserved by pinned extents.
  public record TierUsage(
      long validBytes, long thinUsedBytes, long thickUsedBytes, long thickReservedBytes) {}
}
