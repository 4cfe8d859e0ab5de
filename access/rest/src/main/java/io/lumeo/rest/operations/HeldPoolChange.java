package io.lumeo.rest.operations;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What to change of a pool or volume group: one thing at a time, as each is a plan of its own.
///
/// @param dataSizeBytes the new size of a pool's data; it only grows
/// @param metadataSizeBytes the new size of its metadata; it only grows
/// @param devices blank block devices for a volume group
/// @param errorIfNoSpace whether writes that find a pool full are to fail at once
public record HeldPoolChange(
    @Nullable Long dataSizeBytes,
    @Nullable Long metadataSizeBytes,
    List<String> devices,
    @Nullable Boolean errorIfNoSpace) {

  public HeldPoolChange {
    if (Stream.of(
                dataSizeBytes == null,
                metadataSizeBytes == null,
                devices.isEmpty(),
                errorIfNoSpace == null)
            .filter(none -> !none)
            .count()
        != 1) {
      throw new IllegalArgumentException(
          "one thing is changed at a time: dataSizeBytes, metadataSizeBytes, devices or errorIfNoSpace");
    }
  }
}
