package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// The attributes of a volume or snapshot, without its extent table.
///
/// @param origin the uuid of a snapshot's volume, or of the snapshot that a volume was cloned from
///   or rolled back to; it may have been deleted since
@RecordBuilder
public record VolumeMetadata(
    String uuid,
    String name,
    boolean snapshot,
    boolean trashed,
    long sizeBytes,
    ClusterVolumeChange.Options options,
    @Nullable String origin,
    Instant createdAt,
    SortedSet<String> tags)
    implements VolumeMetadataRecordBuilder.With {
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
    return withOptions(options.withCounts(counts));
  }

  public VolumeMetadata withContent(long newSizeBytes, @Nullable String newOrigin) {
    return with().sizeBytes(newSizeBytes).origin(newOrigin).build();
  }
}
