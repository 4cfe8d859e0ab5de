package io.lumeo.thin.volume;

import io.lumeo.thin.ThinDeviceId;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// A thin device as the catalog describes it: name, size, lineage and tags.
///
/// @param name unique in the pool; `thin-<id>` for a device created outside Lumeo
/// @param sizeBytes the exported size of the device
/// @param kind volume, snapshot or clone
/// @param origin the name of the volume or snapshot it was created from, or null; kept when the
///   origin is deleted
/// @param createdAt the creation time, or null for a device created outside Lumeo
/// @param quotaBytes the limit on its mapped bytes, or null for no limit
/// @param externalOrigin the path of a read-only device or file that backs unmapped blocks, or null
/// @param originFingerprint the content of the external origin; null without one, and until a
///   volume of release 0.4.0 or older is first opened
/// @param restoredUuid the UUID of the volume that it was recovered from; null if its UUID is
///   derived
/// @param lostRanges the damage that metadata repairs have left
@RecordBuilder
public record ThinVolume(
    String name,
    ThinDeviceId id,
    long sizeBytes,
    Kind kind,
    @Nullable String origin,
    @Nullable Instant createdAt,
    SortedSet<String> tags,
    @Nullable Long quotaBytes,
    @Nullable String externalOrigin,
    @Nullable OriginFingerprint originFingerprint,
    @Nullable String restoredUuid,
    List<LostRange> lostRanges)
    implements ThinVolumeRecordBuilder.With {

  /// Drops the lost ranges beyond the end.
  public ThinVolume {
    lostRanges =
        lostRanges.isEmpty()
            ? List.of()
            : LostRange.subtract(lostRanges, sizeBytes, Long.MAX_VALUE);
  }

  /// An undamaged volume with a derived UUID.
  public ThinVolume(
      String name,
      ThinDeviceId id,
      long sizeBytes,
      Kind kind,
      @Nullable String origin,
      @Nullable Instant createdAt,
      SortedSet<String> tags,
      @Nullable Long quotaBytes,
      @Nullable String externalOrigin) {
    this(
        name,
        id,
        sizeBytes,
        kind,
        origin,
        createdAt,
        tags,
        quotaBytes,
        externalOrigin,
        null,
        null,
        List.of());
  }

  /// The type of a volume, set at creation or by freezing.
  public enum Kind {
    /// Created empty.
    VOLUME,
    /// A point-in-time copy, or a volume that was frozen; exported read-only.
    SNAPSHOT,
    /// A writable volume whose origin is a snapshot or volume.
    CLONE
  }

  public boolean isSnapshot() {
    return kind == Kind.SNAPSHOT;
  }

  /// Returns the digest of the external origin, if it is recorded.
  @Nullable String originDigest() {
    return originFingerprint == null ? null : originFingerprint.digest();
  }

  /// Returns a copy of kind [Kind#SNAPSHOT].
  ThinVolume asSnapshot() {
    return withKind(Kind.SNAPSHOT);
  }

  ThinVolume withSize(long otherBytes) {
    return withSizeBytes(otherBytes);
  }

  ThinVolume withQuota(@Nullable Long otherBytes) {
    return withQuotaBytes(otherBytes);
  }
}
