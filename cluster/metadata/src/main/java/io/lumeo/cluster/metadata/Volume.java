package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.VolumeChange;
import java.time.Instant;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// The attributes of a volume or snapshot, without its extent table.
///
/// @param origin the uuid of a snapshot's volume, or of the snapshot that a volume was cloned from
///     or rolled back to; it may have been deleted since
public record Volume(
    String uuid,
    String name,
    boolean snapshot,
    boolean trashed,
    long sizeBytes,
    VolumeChange.Options options,
    @Nullable String origin,
    Instant createdAt,
    SortedSet<String> tags) {
  /// Returns the provisioning that this volume requires of its extents.
  public Provisioning claim() {
    if (snapshot || trashed) {
      return Provisioning.THIN;
    }
    if (options.pinned()) {
      return Provisioning.PINNED;
    }
    return options.thick() ? Provisioning.THICK : Provisioning.THIN;
  }

  public Volume withContent(long newSizeBytes, @Nullable String newOrigin) {
    return new Volume(
        uuid, name, snapshot, trashed, newSizeBytes, options, newOrigin, createdAt, tags);
  }
}
