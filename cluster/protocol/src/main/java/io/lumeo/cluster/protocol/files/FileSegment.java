package io.lumeo.cluster.protocol.files;

import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.Stripe;
import org.jspecify.annotations.Nullable;

/// A hidden single-extent volume to which file data is appended.
///
/// @param endBytes the highest end offset of any span ever committed
/// @param slot the segment's extent; meaningless once it has a stripe
/// @param stripe the fragments that have replaced the extent, or null
public record FileSegment(
    long id,
    int endBytes,
    RedundancyPolicy redundancy,
    ExtentMapEntry slot,
    @Nullable Stripe stripe) {
  private static final String HIDDEN_PREFIX = "~";
  private static final String VOLUME_PREFIX = HIDDEN_PREFIX + "segment-";

  /// Returns the name of a segment's volume, which is also its uuid.
  public static String volume(long id) {
    return VOLUME_PREFIX + id;
  }

  /// Returns the id of the segment with this [#volume].
  public static long id(String volume) {
    return Long.parseLong(volume.substring(VOLUME_PREFIX.length()));
  }

  /// Whether a name or uuid denotes the [#volume] of a segment.
  public static boolean isSegment(String volume) {
    return volume.startsWith(VOLUME_PREFIX);
  }

  /// Whether a name or uuid denotes an internal volume, which users cannot list, export or change.
  public static boolean isHidden(String volume) {
    return volume.startsWith(HIDDEN_PREFIX);
  }
}
