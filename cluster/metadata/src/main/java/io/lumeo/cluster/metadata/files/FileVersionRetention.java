package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.files.LifecycleConfig;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/// Determines which versions, delete markers and uploads have expired at one point in time, under
/// their directory rules and their buckets' lifecycle rules.
public final class FileVersionRetention {
  /// The number of paths that one
  /// [io.lumeo.cluster.protocol.files.ClusterFileChange.ExpireVersions] processes.
  private static final int PAGE_PATHS = 500;

  private final FileMetadataTables files;
  private final Instant now;
  private final ObjectLockPolicy locks;

  /// The decoded configurations by bucket.
  private final Map<String, LifecycleConfig> lifecycles = new HashMap<>();

  public FileVersionRetention(FileMetadataTables files, Instant now) {
    this.files = files;
    this.now = now;
    this.locks = new ObjectLockPolicy(files, now);
  }

  /// Returns the next page of paths that have old versions or are subject to lifecycle rules.
  public List<String> page(String after) {
    var page = new TreeSet<>(ClusterFilePaths.ORDER);
    addFirst(page, files.history.tailMap(after, false).keySet());
    for (var key : files.properties(S3PropertyKeys.LIFECYCLE).keySet()) {
      var directory = key.substring(S3PropertyKeys.LIFECYCLE.length()) + "/";
      var from = ClusterFilePaths.max(after, directory);
      var to = ClusterFilePaths.max(after, ClusterFilePaths.prefixUpperBound(directory));
      addFirst(page, files.current.subMap(from, false, to, false).keySet());
    }
    return List.copyOf(page);
  }

  /// Returns a path's expired old versions, oldest first, except those that are locked. A deleted
  /// file's marker expires only together with all older versions, which would otherwise reappear.
  public List<FileVersionRow> expired(String path) {
    var rule = files.rule(path);
    var rows = files.history.getOrDefault(path, List.of());
    var latest = files.latest(path);
    boolean versioned = rule.keepVersions().isPositive();
    long newer = rows.stream().filter(row -> !row.deleteMarker).count();
    var expired = new ArrayList<FileVersionRow>();
    for (var row : rows) {
      newer -= row.deleteMarker ? 0 : 1;
      boolean isLatest = row.equals(latest);
      long ageMillis = now.toEpochMilli() - (isLatest ? row.modifiedMillis : row.replacedMillis);
      var keep = row.deleted && !row.deleteMarker ? rule.keepDeleted() : rule.keepVersions();
      if ((ageMillis >= keep.toMillis() || (versioned && lifecycleRemoves(row, isLatest, newer)))
          && (!isLatest || expired.size() == rows.size() - 1)
          && !locks.isLocked(row)) {
        expired.add(row);
      }
    }
    return expired;
  }

  /// Whether a lifecycle rule has expired the current version of a path.
  public boolean hasCurrentExpired(String path) {
    var row = files.current.get(path);
    var lifecycle = lifecycle(path);
    return row != null
        && !lifecycle.rules().isEmpty()
        && lifecycle.expiration(row.view(true)).filter(it -> !now.isBefore(it.at())).isPresent();
  }

  /// Whether an upload is idle, or a lifecycle rule has expired it.
  public boolean isAbandoned(MultipartUploadRow row) {
    return row.isIdle(now)
        || lifecycle(row.upload.path()).rules().stream()
            .anyMatch(rule -> rule.abortsUpload(row.upload, now));
  }

  private boolean lifecycleRemoves(FileVersionRow row, boolean isLatest, long newer) {
    var rules = lifecycle(row.path).rules();
    if (rules.isEmpty()) {
      return false;
    }
    var file = row.view(isLatest);
    var replacedAt = Instant.ofEpochMilli(row.replacedMillis);
    return rules.stream()
        .anyMatch(rule ->
            isLatest
                ? rule.expiresDeleteMarker(file, now)
                : rule.expiresNoncurrent(file, replacedAt, newer, now));
  }

  private LifecycleConfig lifecycle(String path) {
    return lifecycles.computeIfAbsent(
        ClusterFilePaths.bucket(path),
        bucket -> {
          var text = files.properties.get(S3PropertyKeys.LIFECYCLE + bucket);
          return text == null
              ? LifecycleConfig.NONE
              : S3PropertyKeys.decode(text, LifecycleConfig.class);
        });
  }

  /// Merges sorted paths into a page, which keeps only the first [#PAGE_PATHS].
  private static void addFirst(SortedSet<String> page, Collection<String> paths) {
    for (var path : paths) {
      page.add(path);
      if (page.size() > PAGE_PATHS && page.removeLast().equals(path)) {
        return;
      }
    }
  }
}
