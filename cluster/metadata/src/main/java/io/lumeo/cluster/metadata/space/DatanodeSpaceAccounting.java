package io.lumeo.cluster.metadata.space;

import io.lumeo.cluster.metadata.ExtentProvisioningType;
import io.lumeo.cluster.metadata.SpaceAccountingProfile;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.PackedReplicaState;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.PerformanceTierSpace;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Space accounting for one datanode: its last report, and totals over its assigned replicas.
public final class DatanodeSpaceAccounting {
  /// The share of capacity that is reserved for repair, compaction and copy-on-write.
  public static final int RESERVE_PERCENT = 20;

  private final ExtentGeometry geometry;
  private DatanodeStatus status;
  private long validBytes;
  private long failedBytes;
  private long usedBytes;

  // Replicas that count at full extent size.
  private int thick;
  private int unreported;
  private int releasing;

  /// The blocks of unreported replicas that will stay thin, beyond those they are known to hold.
  private long estimatedBlocks;

  /// The blocks of replicas that count at full size but are also in the reported thin usage.
  private long doubleCountedBlocks;

  /// The blocks of the other replicas.
  private long thinBlocks;

  private long promisedBlocks;

  /// The blocks that the datanode must withhold from thin writers.
  private long reservedBlocks;

  private int pinned;
  private int pinnedOrPlanned;

  public DatanodeSpaceAccounting(ExtentGeometry geometry, DatanodeStatus status) {
    this.geometry = geometry;
    this.status = status;
    updateStatus(status);
  }

  public DatanodeStatus status() {
    return status;
  }

  /// Returns the status for display. Its tier also reserves the pinned extents that were never
  /// written, which the datanode does not know.
  public DatanodeStatus statusWithReservations() {
    var tier = status.performance();
    return tier == null
        ? status
        : status.withPerformance(
            new DatanodeStatus.TierUsage(
                tier.validBytes(),
                tier.thinUsedBytes(),
                tier.thickUsedBytes(),
                Math.max(tier.thickReservedBytes(), pinnedOrPlanned * geometry.extentBytes())));
  }

  public void updateStatus(DatanodeStatus newStatus) {
    status = newStatus;
    validBytes = 0;
    failedBytes = 0;
    usedBytes = 0;
    for (var disk : status.disks()) {
      if (disk.failure() == null) {
        validBytes += disk.capacityBytes();
        usedBytes += disk.usedBytes();
      } else {
        failedBytes += disk.capacityBytes();
      }
    }
  }

  /// Adds a replica to the totals, or removes it if `sign` is negative.
  void account(ExtentRow extent, long replica, int sign) {
    var admitted = extent.admittedProvisioning();
    long held = PackedReplicaState.heldBlocks(replica);
    boolean inFull = true;
    if (!extent.isThin()) {
      thick += sign;
    } else if (PackedReplicaState.hasFlag(replica, PackedReplicaState.UNREPORTED)
        || (extent.generation == 0 && extent.pendingGeneration > 0)) {
      unreported += sign;
      estimatedBlocks +=
          admitted == ExtentProvisioningType.THIN ? sign * (geometry.extentBlocks() - held) : 0;
    } else if (PackedReplicaState.hasFlag(replica, PackedReplicaState.RELEASING)) {
      releasing += sign;
    } else {
      inFull = false;
      thinBlocks += sign * held;
      promisedBlocks +=
          admitted == ExtentProvisioningType.THIN ? 0 : sign * (geometry.extentBlocks() - held);
    }
    doubleCountedBlocks +=
        inFull && PackedReplicaState.hasFlag(replica, PackedReplicaState.REPORTED_THIN)
            ? sign * held
            : 0;
    if (!extent.isThin() || PackedReplicaState.hasFlag(replica, PackedReplicaState.RELEASING)) {
      reservedBlocks += (long) sign * geometry.extentBlocks();
    } else if (admitted != ExtentProvisioningType.THIN) {
      reservedBlocks += sign * (geometry.extentBlocks() - held);
    }
    boolean isPinned = extent.provisioning == ExtentProvisioningType.PINNED;
    pinned += isPinned ? sign : 0;
    pinnedOrPlanned += isPinned || admitted == ExtentProvisioningType.PINNED ? sign : 0;
  }

  public long validBytes() {
    return validBytes;
  }

  public long reservedBytes() {
    return reservedBlocks * geometry.blockBytes();
  }

  long reserveBytes() {
    return validBytes * RESERVE_PERCENT / 100;
  }

  /// Returns the allocated space. In the strict profile it is at least the actual disk usage, which
  /// includes undeleted garbage.
  public long allocatedBytes(SpaceAccountingProfile profile) {
    return switch (profile) {
      case STRICT -> Math.max(accountedBytes(), usedBytes);
      case REPLAY -> (thick + unreported) * geometry.extentBytes() + status.thinUsedBytes();
    };
  }

  /// Returns the allocated and promised space without assuming that new thin extents are full, so
  /// that an estimate never causes an out-of-space error.
  public long committedBytes() {
    return Math.max(
        accountedBytes() + (promisedBlocks - estimatedBlocks) * geometry.blockBytes(), usedBytes);
  }

  /// Returns the utilization assuming that new thin extents are full, which spreads a burst of new
  /// extents.
  public double load() {
    return utilization(estimatedBlocks * geometry.blockBytes());
  }

  /// Returns the fraction of capacity that would be committed after adding the given bytes.
  public double utilization(long additionalBytes) {
    return (committedBytes() + additionalBytes) / (double) Math.max(1, validBytes);
  }

  public boolean hasCapacity(long bytes, boolean mayUseReserve) {
    return bytes <= freeBytes(mayUseReserve);
  }

  /// Negative if more than that capacity is committed.
  public long freeBytes(boolean withReserve) {
    return validBytes - (withReserve ? 0 : reserveBytes()) - committedBytes();
  }

  public int pinnedExtents() {
    return pinnedOrPlanned;
  }

  /// Whether this many more extents can be pinned here.
  public boolean hasPinCapacity(int extents) {
    var tier = tier();
    return tier != null && tier.admitsPinned(extents * geometry.extentBytes());
  }

  /// Returns the accounting of the performance tier, or null if there is none.
  public @Nullable PerformanceTierSpace tier() {
    var report = status.performance();
    long extentBytes = geometry.extentBytes();
    return report == null
        ? null
        : new PerformanceTierSpace(report, pinned * extentBytes, pinnedOrPlanned * extentBytes, 0);
  }

  public ClusterStatus.SpaceUsage view(SpaceAccountingProfile profile) {
    return new ClusterStatus.SpaceUsage(
        validBytes,
        failedBytes,
        allocatedBytes(profile),
        profile == SpaceAccountingProfile.STRICT ? promisedBlocks * geometry.blockBytes() : 0,
        status.thinUsedBytes(),
        usedBytes,
        reserveBytes());
  }

  /// Dumps the totals for [io.lumeo.cluster.metadata.tables.ClusterMetadataInvariantChecker].
  @Override
  public String toString() {
    return List.of(thick, unreported, releasing, pinned, pinnedOrPlanned)
        + " replicas, "
        + List.of(estimatedBlocks, doubleCountedBlocks, thinBlocks, promisedBlocks, reservedBlocks)
        + " blocks";
  }

  private long accountedBytes() {
    long reportedBytes = status.thinUsedBytes() - doubleCountedBlocks * geometry.blockBytes();
    return (thick + unreported + releasing) * geometry.extentBytes()
        + Math.max(reportedBytes, thinBlocks * geometry.blockBytes());
  }
}
