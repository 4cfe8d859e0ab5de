package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ReplicaCounts;
import java.time.Instant;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// The attributes of a volume or snapshot, without its extent table.
///
/// @param origin the uuid of a snapshot's volume, or of the snapshot that a volume was cloned from
///   or rolled back to; it may have been deleted since
public record VolumeMetadata(
    String uuid,
    String name,
    boolean snapshot,
    boolean trashed,
    long sizeBytes,
    ClusterVolumeChange.Options options,
    @Nullable String origin,
    Instant createdAt,
    SortedSet<String> tags) {
  /// Returns the provisioning that this volume requires of its extents.
  public ExtentProvisioningType requiredProvisioning() {
    if (snapshot || trashed) {
      return ExtentProvisioningType.THIN;
    }
    if (options.pinned()) {
      return ExtentProvisioningType.PINNED;
    }
    return options.thick() ? ExtentProvisioningType.THICK : ExtentProvisioningType.THIN;
  }

  public VolumeMetadata withCounts(ReplicaCounts counts) {
    return new VolumeMetadata(
        uuid,
        name,
        snapshot,
        trashed,
        sizeBytes,
        options.withCounts(counts),
        origin,
        createdAt,
        tags);
  }

  public VolumeMetadata withContent(long newSizeBytes, @Nullable String newOrigin) {
    return new VolumeMetadata(
        uuid, name, snapshot, trashed, newSizeBytes, options, newOrigin, createdAt, tags);
  }

  public VolumeMetadata withTags(SortedSet<String> newTags) {
    return new VolumeMetadata(
        uuid, name, snapshot, trashed, sizeBytes, options, origin, createdAt, newTags);
  }
}
