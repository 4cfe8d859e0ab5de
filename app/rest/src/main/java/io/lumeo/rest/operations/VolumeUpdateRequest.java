package io.lumeo.rest.operations;

import io.lumeo.service.volume.IoLimitEdit;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A request to change one property of a volume or snapshot.
///
/// @param name a new name
/// @param sizeBytes a new size; for a classic snapshot, the size of its store
/// @param growFileSystem whether to grow the file system; by default, if one is detected
/// @param shrink must be true to reduce the size; data beyond it is lost
/// @param tags replaces all tags except Lumeo's reserved ones
/// @param quotaBytes the limit on its pool usage; 0 for none
/// @param ioLimits the limits to change; 0 removes one
/// @param options the pool's volume options to change: on a cluster, `replicas` and `min-replicas`
public record VolumeUpdateRequest(
    @Nullable String name,
    @Nullable Long sizeBytes,
    @Nullable Boolean growFileSystem,
    @Nullable Boolean shrink,
    @Nullable List<String> tags,
    @Nullable Long quotaBytes,
    @Nullable IoLimitEdit ioLimits,
    @Nullable Map<String, Object> options) {
  public VolumeUpdateRequest {
    if (Stream.of(
                name == null,
                sizeBytes == null,
                tags == null,
                quotaBytes == null,
                ioLimits == null || ioLimits.isEmpty(),
                options == null || options.isEmpty())
            .filter(none -> !none)
            .count()
        != 1) {
      throw new IllegalArgumentException(
          "specify exactly one of name, sizeBytes, tags, quotaBytes, ioLimits or options");
    }
  }
}
