package io.lumeo.rest.operations;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A volume to be made: an empty one of `sizeBytes`, or a clone of `origin`.
///
/// @param pool a thin pool for a thin volume, a volume group for any other. May be left out where
///   the system has only one; a clone lies where its origin does
/// @param origin a thin snapshot or volume, or null
/// @param keyFile where on the host the key is that an empty volume is to be encrypted with, or
///   null
/// @param quotaBytes the most it may take of its pool, or null
/// @param externalOrigin a file or device of the host that is read where the volume has not been
///   written, or null; for administrators only
/// @param options values of the pool's `volumeOptions` by their names, or null
public record VolumeRequest(
    String name,
    @Nullable String pool,
    @Nullable Long sizeBytes,
    List<String> tags,
    @Nullable String origin,
    @Nullable String keyFile,
    @Nullable Long quotaBytes,
    @Nullable String externalOrigin,
    @Nullable Map<String, Object> options) {
  public VolumeRequest {
    if ((sizeBytes == null) == (origin == null)) {
      throw new IllegalArgumentException(
          "give either sizeBytes, for an empty volume, or origin, for a clone");
    }
    if (origin != null && (pool != null || keyFile != null || externalOrigin != null)) {
      throw new IllegalArgumentException(
          "a clone has the pool, the key and the external origin of its origin; leave them out");
    }
  }

  /// A value may be given as a string, a number or a truth value.
  SortedMap<String, String> optionsAsText() {
    var texts = new TreeMap<String, String>();
    if (options != null) {
      options.forEach((option, value) -> texts.put(option, value.toString()));
    }
    return texts;
  }
}
