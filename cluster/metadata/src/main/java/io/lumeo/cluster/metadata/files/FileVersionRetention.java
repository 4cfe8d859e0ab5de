package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.LifecycleConfig;
import io.lumeo.cluster.protocol.files.LifecycleRule;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;

/// Computes when versions, delete markers and uploads expire, under their directory rules and their
/// buckets' lifecycle rules. Times are in milliseconds, never negative, and may be
/// [FileVersionRow#NEVER]. It reads only the heap.
public final class FileVersionRetention {
  /// Makes the next expiry pass examine the version.
  static final long NEXT_PASS = 0;

  private final FileMetadataTables files;

  /// The decoded configurations by bucket.
  private final Map<String, LifecycleConfig> lifecycles = new HashMap<>();

  public FileVersionRetention(FileMetadataTables files) {
    this.files = files;
  }

  /// Whether an upload is idle, or a lifecycle rule has expired it.
  public boolean isAbandoned(MultipartUpload upload, Instant activeAt, Instant now) {
    return activeAt.isBefore(now.minus(MultipartUpload.IDLE_TIMEOUT))
        || lifecycle(upload.path()).stream().anyMatch(rule -> rule.abortsUpload(upload, now));
  }

  long currentDue(FileVersionRow row) {
    return lifecycleDue(row, LifecycleRule::expiration);
  }

  /// A deleted file's marker expires only after all older versions, which would otherwise reappear.
  long latestMarkerDue(FileVersionRow marker, boolean isOnlyVersion) {
    return isOnlyVersion
        ? historyDue(marker, marker.modifiedMillis(), LifecycleRule::deleteMarkerExpiration)
        : FileVersionRow.NEVER;
  }

  /// The most noncurrent versions of a path that a rule may keep regardless of their age.
  int keptVersions(String path) {
    return lifecycle(path).stream()
        .mapToInt(LifecycleRule::newerNoncurrentVersions)
        .max()
        .orElse(0);
  }

  /// @param newer the number of later noncurrent versions of the path
  long noncurrentDue(FileVersionRow row, long newer) {
    var replacedAt = Instant.ofEpochMilli(row.replacedMillis());
    long due =
        historyDue(
            row,
            row.replacedMillis(),
            (rule, file) -> rule.noncurrentExpiration(file, replacedAt, newer));
    return Math.max(due, millis(ObjectLockPolicy.lockedUntil(files, row)));
  }

  private long historyDue(
      FileVersionRow row,
      long sinceMillis,
      BiFunction<LifecycleRule, FileVersion, Optional<Instant>> expiration) {
    var rule = files.rule(row.path());
    if (row.trashed()) {
      // A marker lasts as long as the version that it hides.
      return Math.max(
          0,
          (row.deleteMarker() ? row.modifiedMillis() : sinceMillis) + rule.keepTrash().toMillis());
    }
    var keep = row.deleted() && !row.deleteMarker() ? rule.keepDeleted() : rule.keepVersions();
    long due = Math.max(0, sinceMillis + keep.toMillis());
    return rule.keepVersions().isPositive() ? Math.min(due, lifecycleDue(row, expiration)) : due;
  }

  private long lifecycleDue(
      FileVersionRow row, BiFunction<LifecycleRule, FileVersion, Optional<Instant>> expiration) {
    var rules = lifecycle(row.path());
    if (rules.isEmpty()) {
      return FileVersionRow.NEVER;
    }
    var file = row.view(false);
    return rules.stream()
        .flatMap(rule -> expiration.apply(rule, file).stream())
        .mapToLong(FileVersionRetention::millis)
        .min()
        .orElse(FileVersionRow.NEVER);
  }

  private List<LifecycleRule> lifecycle(String path) {
    return lifecycles
        .computeIfAbsent(
            ClusterFilePaths.bucket(path),
            bucket -> {
              var text = files.properties.get(S3PropertyKeys.LIFECYCLE + bucket);
              return text == null
                  ? LifecycleConfig.NONE
                  : S3PropertyKeys.decode(text, LifecycleConfig.class);
            })
        .rules();
  }

  /// Rounds up. A client can choose dates that do not fit a `long`.
  private static long millis(Instant time) {
    if (time.isBefore(Instant.EPOCH)) {
      return 0;
    }
    return time.isBefore(Instant.ofEpochMilli(FileVersionRow.NEVER))
        ? time.plusNanos(999_999).toEpochMilli()
        : FileVersionRow.NEVER;
  }
}
