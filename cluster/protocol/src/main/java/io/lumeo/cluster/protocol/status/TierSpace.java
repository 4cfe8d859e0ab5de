package io.lumeo.cluster.protocol.status;

/// How the performance tier of a datanode divides between pinned extents (*thick*) and all others
/// (*thin*), and when writers slow down. All parts ask this one function about one report, so they
/// cannot disagree. Sizes are bytes; use may exceed what is valid, and that may be 0.
///
/// @param pinnedBytes what the masters have allocated for pinned extents
/// @param plannedBytes that, and what they have admitted for more
/// @param arrivingBytes new thin extents and thick allocation under way, which the report lacks
public record TierSpace(
    DatanodeStatus.Tier report, long pinnedBytes, long plannedBytes, long arrivingBytes) {
  private static final int THROTTLE_BELOW_FREE_PERCENT = 10;
  private static final int RELEASE_ABOVE_FREE_PERCENT = 15;
  private static final int HURRY_ABOVE_USED_PERCENT = 89;
  private static final int CALM_BELOW_USED_PERCENT = 85;
  private static final int MOST_PINNED_PERCENT = 80;

  /// As one sees it who knows only the report.
  public static TierSpace of(DatanodeStatus.Tier report) {
    return new TierSpace(report, report.thickReservedBytes(), report.thickReservedBytes(), 0);
  }

  /// What is reserved for pinned extents and is there: after a lost disk thin is served first.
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
    return report.thinUsedBytes() + arrivingBytes;
  }

  public long thinFreeBytes() {
    return Math.max(0, thinValidBytes() - thinAllocatedBytes());
  }

  /// Whether writers to volumes that are not pinned slow down: from below 10 % free until above 15
  /// %, and always when nothing is free. It slows them and never stops them, however much is
  /// pinned.
  public boolean throttles(boolean throttledBefore) {
    long free = thinFreeBytes() * 100;
    return !admitsThin()
        || (throttledBefore
            ? free <= RELEASE_ABOVE_FREE_PERCENT * thinValidBytes()
            : free < THROTTLE_BELOW_FREE_PERCENT * thinValidBytes());
  }

  /// Whether data sinks faster to the capacity tier: from above 89 % used until below 85 %.
  public boolean sinksFaster(boolean fasterBefore) {
    long used = report.thinUsedBytes() * 100;
    return fasterBefore
        ? used > 0 && used >= CALM_BELOW_USED_PERCENT * thinValidBytes()
        : used > HURRY_ABOVE_USED_PERCENT * thinValidBytes();
  }

  /// Whether the tier takes more thin data. Writers are throttled before this is false.
  public boolean admitsThin() {
    return thinFreeBytes() > 0;
  }

  /// Whether so much more may be pinned: it must be free, and a fifth of the tier stays for others.
  public boolean admitsPinned(long moreBytes) {
    long thickBytes = thickOccupiedBytes() + moreBytes;
    return thickBytes * 100 <= MOST_PINNED_PERCENT * report.validBytes()
        && thickBytes + thinAllocatedBytes() <= report.validBytes();
  }
}
