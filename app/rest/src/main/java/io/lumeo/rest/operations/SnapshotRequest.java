package io.lumeo.rest.operations;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// A snapshot to be taken on a system.
///
/// @param origin what it is taken of
/// @param storeSizeBytes the store of a classic snapshot; a thin one has none
/// @param storePercent the same as a share of the origin, 1 to 100
/// @param readOnly whether nobody can write to it; false if it is not said
public record SnapshotRequest(
    String name,
    String origin,
    List<String> tags,
    @Nullable Long storeSizeBytes,
    @Nullable Integer storePercent,
    @Nullable Boolean readOnly) {

  public SnapshotRequest {
    if (storeSizeBytes != null && storePercent != null) {
      throw new IllegalArgumentException("give the store's size or its share, not both");
    }
    if (storePercent != null && (storePercent < 1 || storePercent > 100)) {
      throw new IllegalArgumentException(
          "a store of %d %% of the origin is not possible; give 1 to 100".formatted(storePercent));
    }
  }
}
