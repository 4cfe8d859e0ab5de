package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.files.BucketQuota;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import io.lumeo.common.text.HumanFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Maintains and enforces each [BucketQuota]. Its usage is part of its property, so snapshots and
/// backups contain it, and a bucket without a quota costs nothing.
///
/// A new quota counts the existing files in pages, by path. Meanwhile, a change is counted at once
/// if the scan has passed its path, and otherwise by the scan.
final class BucketQuotaTracker {
  private static final int PAGE_ROWS = 5000;
  private static final List<FileTable> TABLES = List.of(FileTable.CURRENT, FileTable.HISTORY);

  private final FileMetadataTables files;
  private final FileNamespaceReader reader;

  BucketQuotaTracker(FileMetadataTables files) {
    this.files = files;
    this.reader = new FileNamespaceReader(files.store);
  }

  /// The bytes with which a version counts.
  static long bytesOf(FileVersionRow row) {
    return row.trashed() ? 0 : row.sizeBytes();
  }

  /// Whether the bucket of a path has a quota.
  boolean appliesTo(String path) {
    return find(path).isPresent();
  }

  /// Refuses a change that would take the bucket of a path beyond its limit.
  void requireSpace(String path, long growthBytes) throws ClusterException {
    var quota = find(path).orElse(null);
    if (quota != null && growthBytes > 0 && growthBytes > quota.limitBytes() - quota.usedBytes()) {
      throw new ClusterException(
          ClusterException.Code.REFUSED,
          "the quota of bucket '%s' is exceeded: it uses %s of %s, and this needs %s more; delete objects, old versions or unfinished uploads, or raise the quota"
              .formatted(
                  ClusterFilePaths.bucket(path),
                  HumanFormat.bytes(quota.usedBytes()),
                  HumanFormat.bytes(quota.limitBytes()),
                  HumanFormat.bytes(growthBytes)));
    }
  }

  /// Counts a change of the versions of a path. Must run on the event loop.
  void countVersions(String path, long bytes) {
    find(path).filter(it -> isCounted(path, it)).ifPresent(it -> add(path, it, bytes));
  }

  /// Counts a change of the parts of an upload. Must run on the event loop.
  void countParts(String path, long bytes) {
    find(path).ifPresent(it -> add(path, it, bytes));
  }

  /// Returns the quota of a bucket with another limit and one more counted page. Reads the store.
  ///
  /// @param directory the bucket with a slash
  BucketQuota advance(String directory, long limitBytes) {
    var old = find(directory).orElseGet(() -> new BucketQuota(0, partBytes(directory), ""));
    var after = old.countedThrough();
    if (after == null) {
      return new BucketQuota(limitBytes, old.usedBytes(), null);
    }
    var last =
        TABLES.stream()
            .flatMap(table -> rows(table, directory, after, null).skip(PAGE_ROWS).limit(1))
            .map(FileVersionRow::path)
            .min(ClusterFilePaths.ORDER)
            .orElse(null);
    return new BucketQuota(
        limitBytes, old.usedBytes() + versionBytes(directory, after, last), last);
  }

  /// Whether the stored usage of a bucket equals a recount. Reads all its rows.
  boolean isAccurate(String directory) {
    var quota = find(directory).orElseThrow();
    return quota.usedBytes()
        == partBytes(directory) + versionBytes(directory, "", quota.countedThrough());
  }

  private long versionBytes(String directory, String after, @Nullable String last) {
    return TABLES.stream()
        .flatMap(table -> rows(table, directory, after, last))
        .mapToLong(BucketQuotaTracker::bytesOf)
        .sum();
  }

  private Stream<FileVersionRow> rows(
      FileTable table, String directory, String after, @Nullable String last) {
    return reader.rows(
        after.isEmpty() ? table.key(directory) : table.after(after),
        last == null ? table.end(directory) : table.after(last));
  }

  private long partBytes(String directory) {
    return files.uploads.values().stream()
        .filter(row -> row.upload.path().startsWith(directory))
        .flatMap(row -> reader.parts(row.upload.id(), 0))
        .mapToLong(MultipartUpload.Part::sizeBytes)
        .sum();
  }

  private static boolean isCounted(String path, BucketQuota quota) {
    var last = quota.countedThrough();
    return last == null || ClusterFilePaths.ORDER.compare(path, last) <= 0;
  }

  private void add(String path, BucketQuota quota, long bytes) {
    var changed =
        new BucketQuota(quota.limitBytes(), quota.usedBytes() + bytes, quota.countedThrough());
    files.setProperty(key(path), S3PropertyKeys.encode(changed));
  }

  private Optional<BucketQuota> find(String path) {
    return Optional.ofNullable(path.contains("/") ? files.properties.get(key(path)) : null)
        .map(value -> S3PropertyKeys.decode(value, BucketQuota.class));
  }

  static String key(String path) {
    return S3PropertyKeys.QUOTA + ClusterFilePaths.bucket(path);
  }
}
