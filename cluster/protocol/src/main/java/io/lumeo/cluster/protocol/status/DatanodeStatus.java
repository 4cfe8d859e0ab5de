package io.lumeo.cluster.protocol.status;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// What a datanode tells with each heartbeat. Sizes are bytes.
///
/// @param host the machine it runs on; replicas of an extent prefer different zones, then hosts
/// @param incarnation new at each start
/// @param version rises whenever the report of a replica changes
/// @param thinUsedBytes what the replicas hold that it believes to be thin
/// @param performance null without a performance tier
public record DatanodeStatus(
    String node,
    String address,
    String host,
    String zone,
    long incarnation,
    long version,
    long thinUsedBytes,
    List<Disk> disks,
    @Nullable Tier performance) {
  /// A disk of the datanode.
  ///
  /// @param failure why it was taken out, or null
  public record Disk(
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

  /// The performance tier: what works of it, what thin and pinned extents hold, and what pinned
  /// ones have reserved.
  public record Tier(
      long validBytes, long thinUsedBytes, long thickUsedBytes, long thickReservedBytes) {}
}
