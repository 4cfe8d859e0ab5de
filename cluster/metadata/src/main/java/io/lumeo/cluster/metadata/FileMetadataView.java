package io.lumeo.cluster.metadata;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.metadata.files.ClusterFilePaths;
import io.lumeo.cluster.metadata.files.FileMetadataTables;
import io.lumeo.cluster.metadata.files.FileQueryExecutor;
import io.lumeo.cluster.metadata.files.FileSegmentRow;
import io.lumeo.cluster.metadata.files.FileSpanRow;
import io.lumeo.cluster.metadata.files.FileVersionRetention;
import io.lumeo.cluster.metadata.files.MultipartUploadRow;
import io.lumeo.cluster.metadata.tables.ClusterMetadataRowMapper;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.ClusterFileStats;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/// A read-only view of the file metadata in [ClusterState]. Do not retain it: loading a snapshot
/// replaces the underlying tables. Not thread-safe.
public final class FileMetadataView {
  private static final int PAGE_SPANS = 128;
  private static final int PAGE_ROWS = 1000;
  private static final int PAGE_PROPERTIES = 50;

  /// A segment that can still receive spans.
  ///
  /// @param busy whether it is leased or being recovered
  /// @param empty whether it has no spans and is not [held][#heldSegmentCount]
  /// @param sparse whether it is empty or mostly garbage
  /// @param full whether it is full or [held][#heldSegmentCount]
  /// @param writtenAt when it last received a span
  public record UnsealedSegment(
      FileSegment segment,
      boolean busy,
      boolean empty,
      boolean sparse,
      boolean full,
      Instant writtenAt) {}

  /// The page that one [ClusterFileChange.ExpireVersions] would process.
  ///
  /// @param changes the changes that would delete what has expired; empty if nothing has
  /// @param last the path after which the next page begins
  public record ExpiryPage(List<ClusterFileChange> changes, String last) {}

  private final ClusterMetadataTables tables;
  private final FileMetadataTables files;

  FileMetadataView(ClusterMetadataTables tables) {
    this.tables = tables;
    this.files = tables.files;
  }

  // Files

  public Optional<FileVersion> head(String path) {
    return Optional.ofNullable(files.latest(path)).map(row -> row.view(true));
  }

  public Optional<FileVersion> version(long id) {
    return Optional.ofNullable(files.versions.get(id))
        .map(row -> row.view(row.equals(files.latest(row.path))));
  }

  public FileListingPage list(FileListingQuery query) {
    return new FileQueryExecutor(files, query).page();
  }

  /// Handles a [ClusterFileRequest.LocateSpans].
  ///
  /// @throws ClusterException `NOT_FOUND` if the version does not exist
  public ClusterFileRequest.SpanPage locate(long version, long position) throws ClusterException {
    var row = files.versions.get(version);
    if (row == null) {
      throw FileVersion.notFound(version);
    }
    var first = row.locate(position);
    return spanPage(first.position(), row.spans, first.number());
  }

  /// A page of the versions and delete markers, ascending by id.
  public List<FileVersion> versions(long afterId, int limit) {
    return files.versions.tailMap(afterId, false).keySet().stream()
        .limit(limit)
        .flatMap(id -> version(id).stream())
        .toList();
  }

  /// Returns the bytes per segment of a version, which must exist.
  public SortedMap<Long, Long> bytesBySegment(long version) {
    var bytes = new TreeMap<Long, Long>();
    for (var span : requireNonNull(files.versions.get(version)).spans) {
      bytes.merge(span.segment.id, (long) span.lengthBytes, Long::sum);
    }
    return bytes;
  }

  /// Returns the number of versions and delete markers.
  public int versionCount() {
    return files.versions.size();
  }

  /// Returns the used fraction of the memory limit for file metadata. At 1 or above, new files are
  /// rejected.
  public double memoryRatio() {
    return (double) files.memoryBytes / tables.limits.fileBytes();
  }

  /// Returns the file statistics.
  public ClusterFileStats totals() {
    return new ClusterFileStats(
        files.current.size(),
        files.fileBytes,
        files.versions.size() - files.current.size(),
        files.uploads.size() + files.pendingUploads.size(),
        files.segments.size(),
        files.liveBytes,
        files.garbageBytes,
        files.sparse.values().stream().filter(row -> !tables.backups.isHeld(row)).count(),
        files.memoryBytes);
  }

  // Uploads, rules and properties

  public ClusterFileRequest.UploadPartPage parts(long upload, int afterPart) {
    var row = files.uploads.get(upload);
    if (row == null) {
      return new ClusterFileRequest.UploadPartPage(null, List.of());
    }
    var parts = row.parts.tailMap(afterPart, false).values().stream().limit(PAGE_ROWS);
    return new ClusterFileRequest.UploadPartPage(
        row.upload, parts.map(MultipartUploadRow.PartRow::part).toList());
  }

  public List<MultipartUpload> uploads(ClusterFileRequest.ListUploads page) {
    var after =
        Collections.max(
            List.of(
                new MultipartUploadRow.Key(page.afterPath(), page.afterId()),
                new MultipartUploadRow.Key(page.prefix(), 0)),
            MultipartUploadRow.Key.ORDER);
    // A stream of the values would first count all of them.
    return files.uploadsByPath.tailMap(after, false).keySet().stream()
        .map(files.uploadsByPath::get)
        .map(row -> row.upload)
        .takeWhile(upload -> upload.path().startsWith(page.prefix()))
        .limit(Math.clamp(page.limit(), 0, PAGE_ROWS))
        .toList();
  }

  public List<DirectoryStorageRule> rules() {
    return List.copyOf(files.rules.values());
  }

  /// Returns the rule with the longest matching prefix.
  public DirectoryStorageRule rule(String path) {
    return files.rule(path);
  }

  public Optional<String> property(String key) {
    return Optional.ofNullable(files.properties.get(key));
  }

  public List<String> propertyKeys(String prefix) {
    return List.copyOf(files.properties(prefix).keySet());
  }

  public ClusterFileRequest.PropertyPage properties(ClusterFileRequest.ListProperties page) {
    var values = new TreeMap<String, String>();
    var from = ClusterFilePaths.max(page.from(), page.prefix());
    for (var each : files.properties.tailMap(from, true).entrySet()) {
      if (!each.getKey().startsWith(page.prefix())) {
        break;
      }
      if (values.size() >= Math.min(page.limit(), PAGE_PROPERTIES)) {
        return new ClusterFileRequest.PropertyPage(values, each.getKey());
      }
      values.put(each.getKey(), each.getValue());
    }
    return new ClusterFileRequest.PropertyPage(values, null);
  }

  // Segments

  public Optional<FileSegment> segment(long id) {
    return Optional.ofNullable(files.segments.get(id)).map(this::view);
  }

  /// Handles a [ClusterFileRequest.ListSpans].
  public ClusterFileRequest.SpanPage spans(long segment, int fromOffset) {
    var row = files.segments.get(segment);
    return row == null
        ? spanPage(0, List.of(), 0)
        : spanPage(0, row.spans, row.indexAt(fromOffset));
  }

  /// Returns the unsealed segments. Their number is roughly the peak number of concurrent writers.
  public List<UnsealedSegment> unsealedSegments() {
    return files.unsealed.values().stream().map(this::describe).toList();
  }

  /// Returns the sealed, sparse segments that are not [held][#heldSegmentCount].
  ///
  /// @param empty true for segments without spans, false for those with spans
  public List<Long> sparseSegments(boolean empty) {
    return files.sparse.values().stream()
        .filter(row -> row.spans.isEmpty() == empty && !tables.backups.isHeld(row))
        .map(row -> row.id)
        .toList();
  }

  /// Returns the number of held segments. They may contain files uploaded after the backup from
  /// which the masters were restored, so they are left untouched.
  public long heldSegmentCount() {
    return tables.backups.changedVolumes.stream()
        .filter(it -> FileSegment.isHidden(it.name()))
        .count();
  }

  // Garbage collection

  /// Whether there are no segments, versions or uploads.
  public boolean isEmpty() {
    return files.segments.isEmpty() && files.versions.isEmpty() && files.uploads.isEmpty();
  }

  public Set<Long> pendingUploads() {
    return new TreeSet<>(files.pendingUploads.keySet());
  }

  /// Whether a change creates a version in a bucket whose default retention is in compliance mode.
  public boolean startsComplianceRetention(ClusterFileChange change) {
    Optional<String> path =
        switch (change) {
          case ClusterFileChange.Put put -> Optional.of(put.path());
          case ClusterFileChange.Copy copy -> Optional.of(copy.path());
          case ClusterFileChange.CompleteUpload complete ->
              Optional.ofNullable(files.uploads.get(complete.upload()))
                  .map(row -> row.upload.path());
          default -> Optional.empty();
        };
    return path.filter(files::hasDefaultCompliance).isPresent();
  }

  /// Returns uploads that are idle, or that a lifecycle rule has expired.
  public List<Long> idleUploads(Instant now) {
    return files.uploads.values().stream()
        .filter(new FileVersionRetention(files, now)::isAbandoned)
        .map(row -> row.upload.id())
        .limit(PAGE_ROWS)
        .toList();
  }

  /// Returns the next page to expire; empty if no path that can expire follows `after`.
  public Optional<ExpiryPage> expiry(String after, Instant now) {
    var retention = new FileVersionRetention(files, now);
    var paths = retention.page(after);
    var changes = new ArrayList<ClusterFileChange>();
    if (paths.stream().anyMatch(path -> !retention.expired(path).isEmpty())) {
      changes.add(new ClusterFileChange.ExpireVersions(after));
    }
    // Each needs its own command, whose index becomes the id of the delete marker.
    paths.stream()
        .filter(retention::hasCurrentExpired)
        .forEach(path -> changes.add(new ClusterFileChange.ExpireObject(path)));
    return paths.isEmpty()
        ? Optional.empty()
        : Optional.of(new ExpiryPage(changes, paths.getLast()));
  }

  private ClusterFileRequest.SpanPage spanPage(long position, List<FileSpanRow> spans, int first) {
    var page = spans.subList(first, Math.min(spans.size(), first + PAGE_SPANS));
    return new ClusterFileRequest.SpanPage(
        position,
        page.stream().map(FileSpanRow::view).toList(),
        page.stream().map(span -> span.segment).distinct().map(this::view).toList());
  }

  private FileSegment view(FileSegmentRow row) {
    var slot = new ClusterMetadataRowMapper(tables).slot(volume(row), 0);
    var stripe = volume(row).lineage.stripe;
    var erasureCoded = stripe == null ? null : new StripeMetadataView(tables).view(stripe);
    return new FileSegment(row.id, row.endBytes, row.redundancy, slot, erasureCoded);
  }

  private UnsealedSegment describe(FileSegmentRow row) {
    return new UnsealedSegment(
        view(row),
        tables.leases.containsKey(row.volume()) || !volume(row).active.isEmpty(),
        row.spans.isEmpty() && !tables.backups.isHeld(row),
        row.isSparse(tables.geometry),
        row.isFull(tables.geometry) || tables.backups.isHeld(row),
        row.writtenAt);
  }

  private ClusterVolumeRow volume(FileSegmentRow row) {
    return requireNonNull(tables.volumes.get(row.volume()));
  }
}
