package io.lumeo.cluster.metadata;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.metadata.files.ClusterFilePaths;
import io.lumeo.cluster.metadata.files.FileMetadataTables;
import io.lumeo.cluster.metadata.files.FileSegmentRow;
import io.lumeo.cluster.metadata.files.FileVersionRetention;
import io.lumeo.cluster.metadata.files.MultipartUploadRow;
import io.lumeo.cluster.metadata.tables.ClusterMetadataRowMapper;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.ClusterFileStats;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// A read-only view of the file metadata on the heap; [FileNamespace] has the rest. Do not retain
/// it: loading a snapshot replaces the underlying tables. Not thread-safe.
public final class FileMetadataView {
  private static final int MAX_COPIED_PER_FREED = 16;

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

  private final ClusterMetadataTables tables;
  private final FileMetadataTables files;

  FileMetadataView(ClusterMetadataTables tables) {
    this.tables = tables;
    this.files = tables.files;
  }

  // Files

  /// Returns the number of versions and delete markers.
  public long versionCount() {
    return files.versionCount;
  }

  /// Whether [ClusterMetadataCommand.ActivateProtocol] has been applied.
  public boolean isProtocolActivated() {
    return files.isProtocolActivated;
  }

  /// Returns the used fraction of [MetadataLimits#fileBytes], or 0 once that limit is lifted. At 1
  /// or above, new files are rejected.
  public double memoryRatio() {
    return files.isLimitLifted
        ? 0
        : (double) (files.memoryBytes + files.namespaceBytes) / tables.limits.fileBytes();
  }

  /// Returns the file statistics.
  public ClusterFileStats totals() {
    return new ClusterFileStats(
        files.fileCount,
        files.fileBytes,
        files.versionCount - files.fileCount,
        files.uploads.size() + files.pendingUploads.size(),
        files.segments.size(),
        files.liveBytes,
        files.garbageBytes,
        files.sparse.values().stream().filter(row -> !tables.backups.isHeld(row)).count(),
        files.memoryBytes);
  }

  // Uploads, rules and properties

  public Optional<MultipartUpload> upload(long id) {
    return Optional.ofNullable(files.uploads.get(id)).map(row -> row.upload);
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

  /// Adds the segments to spans. Empty if one has been deleted since the spans were read.
  public Optional<ClusterFileRequest.SpanPage> withSegments(FileNamespace.Spans page) {
    var ids = page.spans().stream().map(FileSpan::segment).distinct().toList();
    var segments = ids.stream().flatMap(id -> segment(id).stream()).toList();
    return segments.size() < ids.size()
        ? Optional.empty()
        : Optional.of(new ClusterFileRequest.SpanPage(page.position(), page.spans(), segments));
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
        .filter(row -> (row.spanCount == 0) == empty && !tables.backups.isHeld(row))
        .map(row -> row.id)
        .toList();
  }

  /// Returns the segments below an id that are worth compacting if space is scarce, newest first.
  public List<Long> segmentsWithGarbage(long below) {
    return files.segments.values().stream()
        .filter(row -> row.id < below && row.spanCount > 0 && !tables.backups.isHeld(row))
        .filter(row ->
            row.garbageBytes(tables.geometry)
                >= Math.max(row.liveBytes / MAX_COPIED_PER_FREED, tables.geometry.blockBytes()))
        .map(row -> row.id)
        .filter(this::shrinksWhenCompacted)
        .sorted(Comparator.reverseOrder())
        .toList();
  }

  /// Returns the bytes that compacting a segment would write; 0 if it is gone.
  public long bytesToCopy(long segment) {
    var row = files.segments.get(segment);
    return row == null ? 0 : row.endBytes - row.garbageBytes(tables.geometry);
  }

  /// Whether compacting a segment frees space at once. The copy of an erasure-coded one is
  /// replicated until it is encoded again.
  public boolean shrinksWhenCompacted(long segment) {
    var found = segment(segment).orElseThrow();
    var stripe = found.stripe();
    return stripe == null
        || (long) found.endBytes() * stripe.fragments().size() / stripe.data()
            > bytesToCopy(segment) * found.redundancy().replicas();
  }

  /// Returns the number of held segments. They may contain files uploaded after the backup from
  /// which the masters were restored, so they are left untouched.
  public long heldSegmentCount() {
    return tables.backups.changedVolumes.stream()
        .filter(it -> FileSegment.isHidden(it.name()))
        .count();
  }

  /// Whether the last restore found that the datanodes no longer have a segment.
  public boolean isLost(long segment) {
    return tables.backups.lostSegments.contains(segment);
  }

  /// Whether the last restore recorded any [lost][#isLost] segment. Release 0.2.0 recorded none.
  public boolean hasRecordedLosses() {
    return !tables.backups.lostSegments.isEmpty();
  }

  /// Returns the [lost][#isLost] segments that still have spans.
  public List<Long> lostSegments() {
    return tables.backups.lostSegments.stream()
        .map(files.segments::get)
        .filter(row -> row != null && row.spanCount > 0)
        .map(row -> row.id)
        .toList();
  }

  // Garbage collection

  /// Whether a restore has paused all deletion by age.
  public boolean isExpiryPaused() {
    return tables.backups.isExpiryPaused;
  }

  /// Whether there are no segments, versions or uploads.
  public boolean isEmpty() {
    return files.segments.isEmpty() && files.versionCount == 0 && files.uploads.isEmpty();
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
    var retention = new FileVersionRetention(files);
    return files.uploads.values().stream()
        .filter(row -> retention.isAbandoned(row.upload, row.activeAt, now))
        .map(row -> row.upload.id())
        .limit(PAGE_ROWS)
        .toList();
  }

  /// Whether a [ClusterMetadataCommand.AdvanceFileScans] has work to do.
  public boolean hasPendingScans() {
    return !files.expiryScans.isEmpty() || !files.replicaCountScan.prefixes.isEmpty();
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
        row.spanCount == 0 && !tables.backups.isHeld(row),
        row.isSparse(tables.geometry),
        row.isFull(tables.geometry) || isLost(row.id) || tables.backups.isHeld(row),
        row.writtenAt);
  }

  private ClusterVolumeRow volume(FileSegmentRow row) {
    return requireNonNull(tables.volumes.get(row.volume()));
  }
}
