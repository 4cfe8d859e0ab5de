package io.lumeo.cluster.metadata.space;

import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.metadata.SpaceProfile;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.Place;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.TierSpace;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Space accounting for one datanode: its last report, and totals over its assigned replicas.
public final class NodeSpace {
  /// The share of capacity that is reserved for repair and copy-on-write.
  public static final int RESERVE_PERCENT = 20;

  private final Geometry geometry;
  private DatanodeStatus status;
  private long validBytes;
  private long failedBytes;
  private long usedBytes;

  // Replicas that count at full extent size.
  private int thick;
  private int unreported;
  private int releasing;

  /// The blocks of unreported replicas that will stay thin, beyond those they are known to hold.
  private long guessedBlocks;

  /// The blocks of replicas that count at full size but are also in the reported thin usage.
  private long twiceCountedBlocks;

  /// The blocks of the other replicas.
  private long thinBlocks;

  private long promisedBlocks;

  /// The blocks that the datanode must withhold from thin writers.
  private long reservedBlocks;

  private int pinned;
  private int pinnedOrPlanned;

  public NodeSpace(Geometry geometry, DatanodeStatus status) {
    this.geometry = geometry;
    this.status = status;
    report(status);
  }

  public DatanodeStatus status() {
    return status;
  }

  public void report(DatanodeStatus newStatus) {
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
  void count(ExtentRow extent, long place, int sign) {
    var admitted = extent.admitted();
    long held = Place.heldBlocks(place);
    boolean inFull = true;
    if (!extent.isThin()) {
      thick += sign;
    } else if (Place.is(place, Place.UNREPORTED)
        || (extent.generation == 0 && extent.pending > 0)) {
      unreported += sign;
      guessedBlocks += admitted == Provisioning.THIN ? sign * (geometry.extentBlocks() - held) : 0;
    } else if (Place.is(place, Place.RELEASING)) {
      releasing += sign;
    } else {
      inFull = false;
      thinBlocks += sign * held;
      promisedBlocks += admitted == Provisioning.THIN ? 0 : sign * (geometry.extentBlocks() - held);
    }
    twiceCountedBlocks += inFull && Place.is(place, Place.REPORTED_THIN) ? sign * held : 0;
    if (!extent.isThin() || Place.is(place, Place.RELEASING)) {
      reservedBlocks += (long) sign * geometry.extentBlocks();
    } else if (admitted != Provisioning.THIN) {
      reservedBlocks += sign * (geometry.extentBlocks() - held);
    }
    boolean isPinned = extent.provisioning == Provisioning.PINNED;
    pinned += isPinned ? sign : 0;
    pinnedOrPlanned += isPinned || admitted == Provisioning.PINNED ? sign : 0;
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
  public long allocatedBytes(SpaceProfile profile) {
    return switch (profile) {
      case STRICT -> Math.max(bookedBytes(), usedBytes);
      case REPLAY -> (thick + unreported) * geometry.extentBytes() + status.thinUsedBytes();
    };
  }

  /// Returns the allocated and promised space without assuming that new thin extents are full, so
  /// that an estimate never causes an out-of-space error.
  public long committedBytes() {
    return Math.max(
        bookedBytes() + (promisedBlocks - guessedBlocks) * geometry.blockBytes(), usedBytes);
  }

  /// Returns the utilization assuming that new thin extents are full, which spreads a burst of new
  /// extents.
  public double load() {
    return fullness(guessedBlocks * geometry.blockBytes());
  }

  /// Returns the fraction of capacity that would be committed after adding the given bytes.
  public double fullness(long moreBytes) {
    return (committedBytes() + moreBytes) / (double) Math.max(1, validBytes);
  }

  public boolean hasRoom(long bytes, boolean mayUseReserve) {
    return committedBytes() + bytes <= validBytes - (mayUseReserve ? 0 : reserveBytes());
  }

  public int pinnedExtents() {
    return pinnedOrPlanned;
  }

  /// Whether this many more extents can be pinned here.
  public boolean hasRoomToPin(int extents) {
    var tier = tier();
    return tier != null && tier.admitsPinned(extents * geometry.extentBytes());
  }

  /// Returns the accounting of the performance tier, or null if there is none.
  public @Nullable TierSpace tier() {
    var report = status.performance();
    long extentBytes = geometry.extentBytes();
    return report == null
        ? null
        : new TierSpace(report, pinned * extentBytes, pinnedOrPlanned * extentBytes, 0);
  }

  public ClusterStatus.Space view(SpaceProfile profile) {
    return new ClusterStatus.Space(
        validBytes,
        failedBytes,
        allocatedBytes(profile),
        profile == SpaceProfile.STRICT ? promisedBlocks * geometry.blockBytes() : 0,
        status.thinUsedBytes(),
        usedBytes,
        reserveBytes());
  }

  /// Dumps the totals for [io.lumeo.cluster.metadata.tables.Invariants].
  @Override
  public String toString() {
    return List.of(thick, unreported, releasing, pinned, pinnedOrPlanned)
        + " replicas, "
        + List.of(guessedBlocks, twiceCountedBlocks, thinBlocks, promisedBlocks, reservedBlocks)
        + " blocks";
  }

  private long bookedBytes() {
    long reportedBytes = status.thinUsedBytes() - twiceCountedBlocks * geometry.blockBytes();
    return (thick + unreported + releasing) * geometry.extentBytes()
        + Math.max(reportedBytes, thinBlocks * geometry.blockBytes());
  }
}
