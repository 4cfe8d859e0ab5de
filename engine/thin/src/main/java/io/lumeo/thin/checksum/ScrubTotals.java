package io.lumeo.thin.checksum;

/// The data that a scrub has read, by result.
///
/// @param verifiedBytes the data that matches its checksums
/// @param damagedBytes the data that does not, or is unreadable
/// @param uncheckedBytes the data that had no checksums
/// @param unlistedBytes the part of the damage for which the error log had no space
public record ScrubTotals(
    long verifiedBytes, long damagedBytes, long uncheckedBytes, long unlistedBytes) {
  public static final ScrubTotals NONE = new ScrubTotals(0, 0, 0, 0);

  /// Adds the totals of other data.
  public ScrubTotals plus(ScrubTotals other) {
    return new ScrubTotals(
        verifiedBytes + other.verifiedBytes,
        damagedBytes + other.damagedBytes,
        uncheckedBytes + other.uncheckedBytes,
        unlistedBytes + other.unlistedBytes);
  }
}
