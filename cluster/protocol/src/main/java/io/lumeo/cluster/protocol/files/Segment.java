package io.lumeo.cluster.protocol.files;

import io.lumeo.cluster.protocol.Slot;
import io.lumeo.cluster.protocol.Stripe;
import org.jspecify.annotations.Nullable;

/// A hidden volume of one extent, to which the bytes of files are appended.
///
/// @param endBytes where the last span ends that was ever committed
/// @param slot its extent; of no use once it has a stripe
/// @param stripe the fragments that have replaced its extent, or null
public record Segment(
    long id, int endBytes, Redundancy redundancy, Slot slot, @Nullable Stripe stripe) {
  private static final String HIDDEN = "~";
  private static final String VOLUME = HIDDEN + "segment-";

  /// The uuid and the name of a segment's volume.
  public static String volume(long id) {
    return VOLUME + id;
  }

  /// The id of the segment that has this [#volume].
  public static long id(String volume) {
    return Long.parseLong(volume.substring(VOLUME.length()));
  }

  /// Whether a volume of this name or uuid is the cluster's own: not listed, served or changed.
  public static boolean isHidden(String volume) {
    return volume.startsWith(HIDDEN);
  }
}
