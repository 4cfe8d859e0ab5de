package io.lumeo.cluster.metadata;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.metadata.files.FileListing;
import io.lumeo.cluster.metadata.files.FilePaths;
import io.lumeo.cluster.metadata.files.FileTables;
import io.lumeo.cluster.metadata.files.Retention;
import io.lumeo.cluster.metadata.files.SegmentRow;
import io.lumeo.cluster.metadata.files.SpanRow;
import io.lumeo.cluster.metadata.files.UploadRow;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.metadata.tables.Views;
import io.lumeo.cluster.metadata.tables.VolumeRow;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.files.DirectoryRule;
import io.lumeo.cluster.protocol.files.FilePage;
import io.lumeo.cluster.protocol.files.FileQuery;
import io.lumeo.cluster.protocol.files.FileTotals;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Segment;
import io.lumeo.cluster.protocol.files.Upload;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/// A read-only view of the file metadata in [ClusterState]. Do not retain it: loading a snapshot
/// replaces the underlying tables. Not thread-safe.
public final class FileState {
  private static final int PAGE_SPANS = 128;
  private static final int PAGE_ROWS = 1000;
  private static final int PAGE_PROPERTIES = 50;

  /// A segment that can still receive spans.
  ///
  /// @param busy whether it is leased or being recovered
  /// @param empty whether it has no spans and is not [held][#heldSegments]
  /// @param sparse whether it is empty or mostly garbage
  /// @param full whether it is full or [held][#heldSegments]
  /// @param writtenAt when it last received a span
  public record Unsealed(
      Segment segment,
      boolean busy,
      boolean empty,
      boolean sparse,
      boolean full,
      Instant writtenAt) {}

  /// The page that one [io.lumeo.cluster.protocol.files.FileChange.Expire] would process.
  ///
  /// @param due whether it would purge anything
  /// @param last the path after which the next page begins
  public record Expiry(boolean due, String last) {}

  private final Tables tables;
  private final FileTables files;

  FileState(Tables tables) {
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

  public FilePage list(FileQuery query) {
    return new FileListing(files, query).page();
  }

  /// Handles a [FileRequest.Locate].
  ///
  /// @throws ClusterException `NOT_FOUND` if the version does not exist
  public FileRequest.Located locate(long version, long position) throws ClusterException {
    var row = files.versions.get(version);
    if (row == null) {
      throw FileVersion.notFound(version);
    }
    var first = row.locate(position);
    return located(first.position(), row.spans, first.number());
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
    return (double) files.memoryBytes / FileTables.MAX_MEMORY_BYTES;
  }

  /// Computes the file statistics. Scans all segments.
  public FileTotals totals() {
    long liveBytes = 0;
    long garbageBytes = 0;
    for (var segment : files.segments.values()) {
      liveBytes += segment.liveBytes;
      garbageBytes += segment.garbageBytes(tables.geometry);
    }
    return new FileTotals(
        files.current.size(),
        files.fileBytes,
        files.versions.size() - files.current.size(),
        files.uploads.size() + files.drafts.size(),
        files.segments.size(),
        liveBytes,
        garbageBytes,
        files.sparse.values().stream().filter(row -> !tables.backups.holds(row)).count(),
        files.memoryBytes);
  }

  // Uploads, rules and properties

  public FileRequest.Parts parts(long upload, int afterPart) {
    var row = files.uploads.get(upload);
    if (row == null) {
      return new FileRequest.Parts(null, List.of());
    }
    var parts = row.parts.tailMap(afterPart, false).values().stream().limit(PAGE_ROWS);
    return new FileRequest.Parts(row.upload, parts.map(UploadRow.PartRow::part).toList());
  }

  public List<Upload> uploads(FileRequest.ListUploads page) {
    var after =
        Collections.max(
            List.of(
                new UploadRow.Key(page.afterPath(), page.afterId()),
                new UploadRow.Key(page.prefix(), 0)),
            UploadRow.Key.ORDER);
    return files.uploadsByPath.tailMap(after, false).values().stream()
        .map(row -> row.upload)
        .takeWhile(upload -> upload.path().startsWith(page.prefix()))
        .limit(Math.clamp(page.limit(), 0, PAGE_ROWS))
        .toList();
  }

  public List<DirectoryRule> rules() {
    return List.copyOf(files.rules.values());
  }

  public Optional<String> property(String key) {
    return Optional.ofNullable(files.properties.get(key));
  }

  public FileRequest.Properties properties(FileRequest.ListProperties page) {
    var values = new TreeMap<String, String>();
    var from = FilePaths.later(page.from(), page.prefix());
    for (var each : files.properties.tailMap(from, true).entrySet()) {
      if (!each.getKey().startsWith(page.prefix())) {
        break;
      }
      if (values.size() >= Math.min(page.limit(), PAGE_PROPERTIES)) {
        return new FileRequest.Properties(values, each.getKey());
      }
      values.put(each.getKey(), each.getValue());
    }
    return new FileRequest.Properties(values, null);
  }

  // Segments

  public Optional<Segment> segment(long id) {
    return Optional.ofNullable(files.segments.get(id)).map(this::view);
  }

  /// Handles a [FileRequest.ListSpans].
  public FileRequest.Located spans(long segment, int fromOffset) {
    var row = files.segments.get(segment);
    return row == null ? located(0, List.of(), 0) : located(0, row.spans, row.indexAt(fromOffset));
  }

  /// Returns the unsealed segments. Their number is roughly the peak number of concurrent writers.
  public List<Unsealed> unsealed() {
    return files.unsealed.values().stream().map(this::describe).toList();
  }

  /// Returns the sealed, sparse segments that are not [held][#heldSegments].
  ///
  /// @param empty true for segments without spans, false for those with spans
  public List<Long> sparse(boolean empty) {
    return files.sparse.values().stream()
        .filter(row -> row.spans.isEmpty() == empty && !tables.backups.holds(row))
        .map(row -> row.id)
        .toList();
  }

  /// Returns the number of held segments. They may contain files uploaded after the backup from
  /// which the masters were restored, so they are left untouched.
  public long heldSegments() {
    return tables.backups.changed.stream().filter(it -> Segment.isHidden(it.name())).count();
  }

  // Garbage collection

  /// Whether there are no segments, versions or uploads.
  public boolean isEmpty() {
    return files.segments.isEmpty() && files.versions.isEmpty() && files.uploads.isEmpty();
  }

  public Set<Long> drafts() {
    return new TreeSet<>(files.drafts.keySet());
  }

  public List<Long> idleUploads(Instant now) {
    return files.uploads.values().stream()
        .filter(row -> row.isIdle(now))
        .map(row -> row.upload.id())
        .limit(PAGE_ROWS)
        .toList();
  }

  /// Returns the next page to expire; empty if no path with old versions follows `after`.
  public Optional<Expiry> expiry(String after, Instant now) {
    var paths = Retention.page(files, after);
    boolean due = paths.stream().anyMatch(path -> !Retention.expired(files, path, now).isEmpty());
    return paths.isEmpty() ? Optional.empty() : Optional.of(new Expiry(due, paths.getLast()));
  }

  private FileRequest.Located located(long position, List<SpanRow> spans, int first) {
    var page = spans.subList(first, Math.min(spans.size(), first + PAGE_SPANS));
    return new FileRequest.Located(
        position,
        page.stream().map(SpanRow::view).toList(),
        page.stream().map(span -> span.segment).distinct().map(this::view).toList());
  }

  private Segment view(SegmentRow row) {
    var slot = new Views(tables).slot(volume(row), 0);
    var stripe = volume(row).lineage.stripe;
    var coded = stripe == null ? null : new StripeQueries(tables).view(stripe);
    return new Segment(row.id, row.endBytes, row.redundancy, slot, coded);
  }

  private Unsealed describe(SegmentRow row) {
    return new Unsealed(
        view(row),
        tables.leases.containsKey(row.volume()) || !volume(row).active.isEmpty(),
        row.spans.isEmpty() && !tables.backups.holds(row),
        row.isSparse(tables.geometry),
        row.isFull(tables.geometry) || tables.backups.holds(row),
        row.writtenAt);
  }

  private VolumeRow volume(SegmentRow row) {
    return requireNonNull(tables.volumes.get(row.volume()));
  }
}
