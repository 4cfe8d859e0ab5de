package io.lumeo.storage;

/// The striping and mirroring with which a pool or volume grows.
///
/// @param stripes the number of devices written in parallel, and so the minimum number of units per
///   extension
/// @param copies the number of copies of each byte
public record RaidLayout(int stripes, int copies) {
  /// Linear, with a single copy.
  public static final RaidLayout LINEAR = new RaidLayout(1, 1);
}
