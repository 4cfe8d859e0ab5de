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

/// The books of one datanode: its last report, and sums over the replicas located on it.
public final class NodeSpace {
  /// The part of a datanode that new extents leave to repair and copy-on-write.
  public static final int RESERVE_PERCENT = 20;

  private final Geometry geometry;
  private DatanodeStatus status;
  private long validBytes;
  private long failedBytes;
  private long usedBytes;

  // Replicas that count in full.
  private int thick;
  private int unreported;
  private int releasing;

  /// The blocks of unreported replicas that will stay thin, beyond those they are known to hold.
  private long guessedBlocks;

  /// The blocks of replicas that count in full, but are in the reported thin use too.
  private long twiceCountedBlocks;

  /// The blocks of the other replicas.
  private long thinBlocks;

  private long promisedBlocks;

  /// What the datanode is to keep from thin writers.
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

  /// Adds a replica to the sums, or with a negative `sign` takes it out.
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

  /// Strictly, never less than its disks hold, which includes garbage that it has yet to delete.
  public long allocatedBytes(SpaceProfile profile) {
    return switch (profile) {
      case STRICT -> Math.max(bookedBytes(), usedBytes);
      case REPLAY -> (thick + unreported) * geometry.extentBytes() + status.thinUsedBytes();
    };
  }

  /// What is allocated or promised, but for the guess that new thin extents are full: nobody is
  /// told "no space" because of a guess.
  public long committedBytes() {
    return Math.max(
        bookedBytes() + (promisedBlocks - guessedBlocks) * geometry.blockBytes(), usedBytes);
  }

  /// The share of it that is committed, with the guess, which spreads a burst of new extents.
  public double load() {
    return fullness(guessedBlocks * geometry.blockBytes());
  }

  /// The share of it that would be committed with so much more.
  public double fullness(long moreBytes) {
    return (committedBytes() + moreBytes) / (double) Math.max(1, validBytes);
  }

  public boolean hasRoom(long bytes, boolean mayUseReserve) {
    return committedBytes() + bytes <= validBytes - (mayUseReserve ? 0 : reserveBytes());
  }

  public int pinnedExtents() {
    return pinnedOrPlanned;
  }

  /// Whether so many further extents may be pinned here.
  public boolean hasRoomToPin(int extents) {
    var tier = tier();
    return tier != null && tier.admitsPinned(extents * geometry.extentBytes());
  }

  /// Null without a performance tier.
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

  /// All sums, for [io.lumeo.cluster.metadata.tables.Invariants].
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
