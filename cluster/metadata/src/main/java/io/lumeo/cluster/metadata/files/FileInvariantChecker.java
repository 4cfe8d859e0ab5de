package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Checks that the tables in the store agree with each other and with the heap, chiefly that each
/// segment contains exactly the referenced spans. It reads everything, and is meant for tests.
public final class FileInvariantChecker {
  private final FileMetadataTables files;
  private final FileNamespaceReader reader;
  private final List<String> found = new ArrayList<>();
  private final Map<Long, Long> refCounts = new TreeMap<>();

  private FileInvariantChecker(FileMetadataTables files) {
    this.files = files;
    this.reader = new FileNamespaceReader(files.store);
  }

  public static List<String> violations(ClusterMetadataTables tables) {
    var checker = new FileInvariantChecker(tables.files);
    checker.checkVersions();
    checker.checkSpans();
    checker.checkQuotas();
    for (var segment : tables.files.segments.values()) {
      var volume = tables.volumes.get(segment.volume());
      checker.check(
          volume != null && volume.volume.snapshot() == (segment.sealedAt != null),
          "segment " + segment.id,
          "must have a volume, which is a snapshot if and only if the segment is sealed");
    }
    return checker.found;
  }

  private void checkVersions() {
    var current = reader.allCurrent().toList();
    var all =
        Stream.concat(
                current.stream(), reader.rows(FileTable.HISTORY.key(), FileTable.HISTORY.end()))
            .toList();
    check(
        current.size() == files.fileCount
            && current.stream().mapToLong(FileVersionRow::sizeBytes).sum() == files.fileBytes
            && all.size() == files.versionCount,
        "the file totals",
        "are wrong");
    check(
        count(FileTable.VERSION_PATHS) == all.size()
            && count(FileTable.EXPIRY)
                == all.stream().filter(row -> row.dueMillis() != FileVersionRow.NEVER).count(),
        "an index",
        "has rows without a version");
    for (var row : all) {
      var spans = reader.spans(row.id());
      addReferences(spans);
      check(
          reader.version(row.id()).isPresent() && FileSpanRef.totalBytes(spans) == row.sizeBytes(),
          row.path(),
          "is not indexed by ID, or has the wrong size");
    }
    all.stream().map(FileVersionRow::path).distinct().forEach(this::checkPath);
  }

  /// An expiry pass must examine each version no later than it expires.
  private void checkPath(String path) {
    var current = reader.current(path);
    var history = reader.history(path).toList();
    check(
        current.isPresent() || history.getFirst().deleteMarker(),
        path,
        "is neither current nor deleted");
    if (files.expiryScans.keySet().stream().anyMatch(path::startsWith)) {
      return;
    }
    var retention = new FileVersionRetention(files);
    long newer = 0;
    for (var row : history) {
      long due =
          current.isEmpty() && row.id() == history.getFirst().id()
              ? retention.latestMarkerDue(row, history.size() == 1)
              : retention.noncurrentDue(row, newer);
      check(row.dueMillis() <= due, path, "has an old version that would expire late");
      newer += row.deleteMarker() ? 0 : 1;
    }
    current.ifPresent(
        row -> check(row.dueMillis() <= retention.currentDue(row), path, "would expire late"));
  }

  private void checkQuotas() {
    for (var key : files.properties(S3PropertyKeys.QUOTA).keySet()) {
      var directory = key.substring(S3PropertyKeys.QUOTA.length()) + "/";
      check(new BucketQuotaTracker(files).isAccurate(directory), key, "has the wrong usage");
    }
  }

  private void checkSpans() {
    files.pendingUploads.values().forEach(this::addReferences);
    reader.unlinkedAfter(0).forEach(it -> addReferences(reader.spans(it.id())));
    files
        .uploads
        .keySet()
        .forEach(upload ->
            reader.parts(upload, 0).forEach(part -> addReferences(reader.spans(part.id()))));
    check(count(FileTable.SPANS) == refCounts.size(), "a span", "is not referenced");
    files.segments.values().forEach(this::checkSegment);
    refCounts
        .keySet()
        .forEach(id -> found.add("span " + id + " is still referenced but was garbage-collected"));
  }

  private void checkSegment(FileSegmentRow segment) {
    int end = 0;
    int liveBytes = 0;
    var ids = reader.segmentSpans(segment.id, 0).toList();
    for (long id : ids) {
      var row = reader.spanRow(id).orElseThrow();
      check(
          row.span().offset() >= end && Objects.equals(refCounts.remove(id), row.refCount()),
          row,
          "overlaps another span or has a wrong reference count");
      end = row.span().offset() + row.span().lengthBytes();
      liveBytes += row.span().lengthBytes();
    }
    check(
        end <= segment.endBytes
            && segment.liveBytes == liveBytes
            && segment.spanCount == ids.size(),
        "segment " + segment.id,
        "has wrong counts");
  }

  private void addReferences(List<FileSpanRef> spans) {
    spans.forEach(ref -> refCounts.merge(ref.id(), 1L, Long::sum));
  }

  private long count(FileTable table) {
    return files.store.stream(table.key(), table.end()).count();
  }

  private void check(boolean holds, Object subject, String violation) {
    if (!holds) {
      found.add(subject + " " + violation);
    }
  }
}
