package io.lumeo.cluster.protocol.status;

/// Space accounting for a datanode's performance tier. It divides the tier between pinned extents
/// (*thick*) and all others (*thin*), and decides when to throttle writers. All components apply
/// this calculation to the same report, so they cannot disagree. Sizes are in bytes; usage may
/// exceed the valid capacity, which may be 0.
///
/// @param pinnedBytes the space that the masters have allocated for pinned extents
/// @param plannedBytes `pinnedBytes` plus the space admitted for further pinned extents
/// @param inFlightBytes new thin extents and thick allocations in progress that are not yet in the
///   report
public record PerformanceTierSpace(
    DatanodeStatus.TierUsage report, long pinnedBytes, long plannedBytes, long inFlightBytes) {
  private static final int THROTTLE_BELOW_FREE_PERCENT = 10;
  private static final int RELEASE_ABOVE_FREE_PERCENT = 15;
  private static final int DEMOTION_START_PERCENT = 89;
  private static final int DEMOTION_STOP_PERCENT = 85;
  private static final int MAX_PINNED_PERCENT = 80;

  /// Creates an instance from the report alone.
  public static PerformanceTierSpace of(DatanodeStatus.TierUsage report) {
    return new PerformanceTierSpace(
        report, report.thickReservedBytes(), report.thickReservedBytes(), 0);
  }

  /// Returns the available part of the pinned reservation. After a disk failure, thin data has
  /// priority.
  public long thickValidBytes() {
    long leftBytes = report.validBytes() - Math.min(report.validBytes(), report.thinUsedBytes());
    return Math.min(report.thickReservedBytes(), leftBytes);
  }

  public long thickAllocatedBytes() {
    return Math.max(pinnedBytes, report.thickUsedBytes());
  }

  public long thickOccupiedBytes() {
    return Math.max(plannedBytes, thickAllocatedBytes());
  }

  public long thinValidBytes() {
    return Math.max(0, report.validBytes() - thickOccupiedBytes());
  }

  public long thinAllocatedBytes() {
    return report.thinUsedBytes() + inFlightBytes;
  }

  public long thinFreeBytes() {
    return Math.max(0, thinValidBytes() - thinAllocatedBytes());
  }

  /// Whether unpinned data must not grow faster than it is demoted. That starts below 10% free,
  /// ends above 15%, and always applies when nothing is free. The masters then prefer other
  /// datanodes for new extents, so the result must be the same in every release.
  public boolean shouldThrottle(boolean throttledBefore) {
    long free = thinFreeBytes() * 100;
    return !admitsThin()
        || (throttledBefore
            ? free <= RELEASE_ABOVE_FREE_PERCENT * thinValidBytes()
            : free < THROTTLE_BELOW_FREE_PERCENT * thinValidBytes());
  }

  /// Whether to demote data to the capacity tier. Starts above 89% used and ends below 85%.
  public boolean shouldDemote(boolean demotingBefore) {
    long used = report.thinUsedBytes() * 100;
    return demotingBefore
        ? used > 0 && used >= DEMOTION_STOP_PERCENT * thinValidBytes()
        : used > DEMOTION_START_PERCENT * thinValidBytes();
  }

  /// Whether this much unpinned data may be promoted. It must leave the usage where demotion ends,
  /// so that a promotion never causes one.
  public boolean admitsPromotion(long bytes) {
    return (thinAllocatedBytes() + bytes) * 100 < DEMOTION_STOP_PERCENT * thinValidBytes();
  }

  /// Whether a new unpinned extent of this size may start in the tier.
  public boolean admitsNew(long bytes) {
    return thinFreeBytes() >= bytes && !shouldThrottle(false);
  }

  /// Returns the space that demoting all unpinned data would leave.
  public PerformanceTierSpace withoutThinData() {
    return new PerformanceTierSpace(
        new DatanodeStatus.TierUsage(
            report.validBytes(), 0, report.thickUsedBytes(), report.thickReservedBytes()),
        pinnedBytes,
        plannedBytes,
        0);
  }

  /// Whether the tier accepts more thin data. Writers are throttled before this becomes false.
  public boolean admitsThin() {
    return thinFreeBytes() > 0;
  }

  /// Whether this much more may be pinned: the space must be free, and 20% of the tier is kept for
  /// unpinned data.
  public boolean admitsPinned(long additionalBytes) {
    long thickBytes = thickOccupiedBytes() + additionalBytes;
    return thickBytes * 100 <= MAX_PINNED_PERCENT * report.validBytes()
        && thickBytes + thinAllocatedBytes() <= report.validBytes();
  }
}
