package io.lumeo.storage;

/// The striping and mirroring with which a pool or volume grows.
///
/// @param stripes devices written in parallel, so it grows by at least so many units
/// @param copies how often each byte is stored
public record Layout(int stripes, int copies) {
  /// Linear, with a single copy.
  public static final Layout PLAIN = new Layout(1, 1);
}
