package io.lumeo.rest.operations;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// A request to create a snapshot.
///
/// @param origin the source volume or snapshot
/// @param storeSizeBytes the store size of a classic snapshot; thin snapshots have none
/// @param storePercent the store size as a percentage of the origin, 1 to 100
/// @param readOnly false by default
public record SnapshotRequest(
    String name,
    String origin,
    List<String> tags,
    @Nullable Long storeSizeBytes,
    @Nullable Integer storePercent,
    @Nullable Boolean readOnly) {

  public SnapshotRequest {
    if (storeSizeBytes != null && storePercent != null) {
      throw new IllegalArgumentException("specify storeSizeBytes or storePercent, not both");
    }
    if (storePercent != null && (storePercent < 1 || storePercent > 100)) {
      throw new IllegalArgumentException(
          "invalid storePercent %d: must be between 1 and 100".formatted(storePercent));
    }
  }
}
