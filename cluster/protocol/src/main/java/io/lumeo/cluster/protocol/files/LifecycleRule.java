package io.lumeo.cluster.protocol.files;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// An S3 lifecycle rule. A number of days is 0 if the rule does not have that action.
///
/// @param days the age at which a current version expires
/// @param date the time at which all current versions expire
/// @param expiredDeleteMarkers whether to remove delete markers that have no older versions
/// @param noncurrentDays how long a version is kept after it is replaced
/// @param newerNoncurrentVersions the number of noncurrent versions kept regardless of their age
/// @param abortUploadDays the age at which a multipart upload is aborted
public record LifecycleRule(
    String id,
    boolean enabled,
    Filter filter,
    int days,
    @Nullable Instant date,
    boolean expiredDeleteMarkers,
    int noncurrentDays,
    int newerNoncurrentVersions,
    int abortUploadDays) {

  /// Selects the objects that meet all conditions.
  ///
  /// @param prefix a prefix of the object key, without the bucket
  /// @param legacy whether the client used S3's older syntax, a `Prefix` without a `Filter`
  public record Filter(
      String prefix,
      SortedMap<String, String> tags,
      @Nullable Long largerThanBytes,
      @Nullable Long smallerThanBytes,
      boolean legacy) {
    boolean matchesPath(String path) {
      return path.startsWith(prefix, path.indexOf('/') + 1);
    }

    boolean matches(FileVersion file) {
      return matchesPath(file.path())
          && (largerThanBytes == null || file.sizeBytes() > largerThanBytes)
          && (smallerThanBytes == null || file.sizeBytes() < smallerThanBytes)
          && S3ObjectMetadata.tags(file.metadata()).entrySet().containsAll(tags.entrySet());
    }
  }

  /// Returns the time at which this rule expires a current version.
  public Optional<Instant> expiration(FileVersion file) {
    return enabled && filter.matches(file)
        ? after(file.modifiedAt(), days).or(() -> Optional.ofNullable(date))
        : Optional.empty();
  }

  /// Returns the time at which this rule removes a delete marker that is the only version of its
  /// path.
  public Optional<Instant> deleteMarkerExpiration(FileVersion marker) {
    return enabled && expiredDeleteMarkers && filter.matches(marker)
        ? Optional.of(Instant.EPOCH)
        : expiration(marker);
  }

  /// Returns the time at which this rule removes a noncurrent version.
  ///
  /// @param newer the number of later noncurrent versions of the path
  public Optional<Instant> noncurrentExpiration(FileVersion file, Instant replacedAt, long newer) {
    return enabled && newer >= newerNoncurrentVersions && filter.matches(file)
        ? after(replacedAt, noncurrentDays)
        : Optional.empty();
  }

  public boolean abortsUpload(MultipartUpload upload, Instant now) {
    return enabled
        && filter.matchesPath(upload.path())
        && isDue(after(upload.begunAt(), abortUploadDays), now);
  }

  /// Rounds up to the next midnight UTC, as S3 does.
  private static Optional<Instant> after(Instant start, int days) {
    return days == 0
        ? Optional.empty()
        : Optional.of(start.truncatedTo(ChronoUnit.DAYS).plus(days + 1L, ChronoUnit.DAYS));
  }

  private static boolean isDue(Optional<Instant> time, Instant now) {
    return time.isPresent() && !now.isBefore(time.get());
  }
}
