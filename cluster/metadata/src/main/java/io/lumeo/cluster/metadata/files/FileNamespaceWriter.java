package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.common.binary.BinaryEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/// Changes the [FileTable]s for one command, and keeps their indexes consistent.
///
/// It runs off the event loop, which reads the heap's tables meanwhile. Changes to those are
/// therefore collected until [#updateHeap]. Not thread-safe.
public final class FileNamespaceWriter {
  private static final int SPANS_PER_ROW = 128;

  /// The time between examinations of a version whose newer versions could not be counted.
  private static final long RECOUNT_MILLIS = Duration.ofDays(1).toMillis();

  private final FileMetadataTables files;
  private final KeyValueStore store;
  private final FileNamespaceReader reader;
  private final FileVersionRetention retention;
  private final BucketQuotaTracker quotas;
  private final Map<Long, FileSpan> stagedSpans = new HashMap<>();
  private final List<Runnable> heapUpdates = new ArrayList<>();

  /// 0 for a command of protocol 1.2, which releases a removed version's data at once.
  private final long commandIndex;

  public FileNamespaceWriter(FileMetadataTables files) {
    this(files, 0);
  }

  /// Creates a writer that keeps the data of removed versions for their running downloads.
  public FileNamespaceWriter(FileMetadataTables files, long commandIndex) {
    this.commandIndex = commandIndex;
    this.files = files;
    this.store = files.store;
    this.reader = new FileNamespaceReader(store);
    this.retention = new FileVersionRetention(files);
    this.quotas = new BucketQuotaTracker(files);
  }

  /// Applies the collected changes to the heap. Must run on the event loop.
  public void updateHeap() {
    heapUpdates.forEach(Runnable::run);
    heapUpdates.clear();
  }

  void onHeap(Runnable update) {
    heapUpdates.add(update);
  }

  // Versions

  /// Adds the latest version of a path.
  ///
  /// @param previous the latest version so far, as the history is to have it
  public void push(FileVersionRow row, List<FileSpanRef> spans, Optional<FileVersionRow> previous) {
    previous.ifPresent(this::moveToHistory);
    if (row.deleteMarker()) {
      putHistory(row, retention.latestMarkerDue(row, previous.isEmpty()));
    } else {
      makeCurrent(row);
    }
    store.put(FileTable.VERSION_PATHS.key(row.id()), row.path().getBytes(StandardCharsets.UTF_8));
    addSpanList(row.id(), spans);
    countVersion(row, 1);
    if (previous.isPresent()) {
      reindexDisplaced(row.path());
    }
  }

  /// Replaces a current version, and keeps no history of it.
  void overwrite(FileVersionRow current, FileVersionRow row, List<FileSpanRef> spans) {
    removeCurrent(current);
    push(row, spans, Optional.empty());
    forget(current);
  }

  /// Removes a version. If it was the latest, its predecessor takes over, but never leaves the
  /// trash for that.
  void remove(long id) {
    remove(id, false);
  }

  /// @param restores whether its predecessor may leave the trash
  void remove(long id, boolean restores) {
    var row = reader.version(id).orElseThrow();
    if (isCurrent(row)) {
      removeCurrent(row);
    } else {
      removeHistory(row);
    }
    forget(row);
    var newest =
        reader.current(row.path()).isPresent()
            ? List.<FileVersionRow>of()
            : reader.history(row.path()).limit(2).toList();
    if (newest.isEmpty()) {
      return;
    }
    var latest = newest.getFirst();
    if (latest.deleteMarker()) {
      reindex(latest, retention.latestMarkerDue(latest, newest.size() == 1));
    } else if (latest.trashed() && !restores && !(row.trashed() && row.deleteMarker())) {
      remove(latest.id()); // its marker has expired or was purged
    } else {
      removeHistory(latest);
      makeCurrent(latest.withTrashed(false));
    }
  }

  void setMetadata(FileVersionRow row, SortedMap<String, String> metadata) {
    var changed = row.withMetadata(metadata);
    if (isCurrent(row)) {
      putCurrent(changed);
    } else {
      putHistory(changed, FileVersionRetention.NEXT_PASS);
    }
    countVersion(row, -1);
    countVersion(changed, 1);
  }

  void markTrashed(FileVersionRow noncurrent) {
    putHistory(noncurrent.withTrashed(true), FileVersionRetention.NEXT_PASS);
  }

  /// Removes those of these versions that are noncurrent and have expired, and reindexes the rest.
  /// The index must not decide that: it differs between masters that migrated at different times.
  void expire(List<Long> ids, Instant now) {
    // Removing the oldest first leaves the counts of the others unchanged.
    var rows = ids.stream().distinct().sorted().flatMap(id -> reader.version(id).stream()).toList();
    byPath(rows)
        .forEach((path, versions) -> {
          var newer = countNewer(path);
          versions.forEach(row -> expire(row.id(), newer, now.toEpochMilli()));
          reader
              .latest(path)
              .filter(FileVersionRow::deleteMarker)
              .ifPresent(marker -> expire(marker.id(), newer, now.toEpochMilli()));
        });
  }

  private void expire(long id, NewerVersionCounter newer, long nowMillis) {
    var row = reader.version(id).orElseThrow();
    if (isCurrent(row)) {
      reindexCurrent(row);
    } else if (historyDue(row, newer.atLeast(row)) <= nowMillis) {
      remove(id);
    } else {
      long earliest = historyDue(row, newer.atMost(row));
      reindex(row, earliest > nowMillis ? earliest : nowMillis + RECOUNT_MILLIS);
    }
  }

  /// Recomputes when these versions expire.
  void reindex(List<FileVersionRow> rows) {
    byPath(rows)
        .forEach((path, versions) -> {
          var newer = countNewer(path);
          for (var row : versions) {
            if (isCurrent(row)) {
              reindexCurrent(row);
            } else {
              reindex(row, historyDue(row, newer.atMost(row)));
            }
          }
        });
  }

  /// If a rule keeps a number of versions, a new one may displace an older one.
  private void reindexDisplaced(String path) {
    int kept = retention.keptVersions(path);
    if (kept == 0) {
      return;
    }
    var newer = countNewer(path);
    // A deletion adds two rows.
    var rows = reader.history(path).limit(NewerVersionCounter.MAX_ROWS + 2L).iterator();
    for (int versions = 0; versions <= kept && rows.hasNext(); ) {
      var row = rows.next();
      long count = newer.atMost(row);
      if (count > 0) {
        reindex(row, retention.noncurrentDue(row, count));
      }
      versions += row.deleteMarker() ? 0 : 1;
    }
  }

  private NewerVersionCounter countNewer(String path) {
    return new NewerVersionCounter(reader, path, retention.keptVersions(path));
  }

  private long historyDue(FileVersionRow row, long newer) {
    return row.deleteMarker() && reader.latest(row.path()).orElseThrow().id() == row.id()
        ? retention.latestMarkerDue(
            row, reader.historyBelow(row.path(), row.id()).findAny().isEmpty())
        : retention.noncurrentDue(row, newer);
  }

  private static Map<String, List<FileVersionRow>> byPath(List<FileVersionRow> rows) {
    return rows.stream()
        .collect(Collectors.groupingBy(FileVersionRow::path, TreeMap::new, Collectors.toList()));
  }

  private void reindexCurrent(FileVersionRow row) {
    if (row.dueMillis() != retention.currentDue(row)) {
      putCurrent(row);
    }
  }

  private void reindex(FileVersionRow noncurrent, long dueMillis) {
    if (noncurrent.dueMillis() != dueMillis) {
      putHistory(noncurrent, dueMillis);
    }
  }

  private boolean isCurrent(FileVersionRow row) {
    return reader.current(row.path()).filter(current -> current.id() == row.id()).isPresent();
  }

  private void moveToHistory(FileVersionRow latest) {
    if (!latest.deleteMarker()) {
      removeCurrent(latest);
    }
    putHistory(latest, retention.noncurrentDue(latest, 0));
  }

  private void makeCurrent(FileVersionRow row) {
    putCurrent(row);
    onHeap(() -> files.countFile(row.sizeBytes(), 1));
    countQuota(row.path(), row.sizeBytes());
  }

  private void removeCurrent(FileVersionRow row) {
    store.delete(FileTable.CURRENT.key(row.path()));
    onHeap(() -> files.countFile(row.sizeBytes(), -1));
    countQuota(row.path(), -row.sizeBytes());
  }

  private void removeHistory(FileVersionRow row) {
    store.delete(FileTable.historyKey(row.path(), row.id()));
    countQuota(row.path(), -BucketQuotaTracker.bytesOf(row));
  }

  private void countQuota(String path, long bytes) {
    if (bytes != 0) {
      onHeap(() -> quotas.countVersions(path, bytes));
    }
  }

  private void putCurrent(FileVersionRow row) {
    store.put(FileTable.CURRENT.key(row.path()), indexed(row, retention.currentDue(row)).encode());
  }

  private void putHistory(FileVersionRow row, long dueMillis) {
    if (quotas.appliesTo(row.path())) {
      long before =
          reader.noncurrent(row.path(), row.id()).map(BucketQuotaTracker::bytesOf).orElse(0L);
      countQuota(row.path(), BucketQuotaTracker.bytesOf(row) - before);
    }
    store.put(FileTable.historyKey(row.path(), row.id()), indexed(row, dueMillis).encode());
  }

  private FileVersionRow indexed(FileVersionRow row, long dueMillis) {
    unindex(row);
    if (dueMillis != FileVersionRow.NEVER) {
      store.put(
          FileTable.EXPIRY.key(dueMillis, row.id()), row.path().getBytes(StandardCharsets.UTF_8));
    }
    return row.dueAt(dueMillis);
  }

  private void unindex(FileVersionRow row) {
    if (row.dueMillis() != FileVersionRow.NEVER) {
      store.delete(FileTable.EXPIRY.key(row.dueMillis(), row.id()));
    }
  }

  private void forget(FileVersionRow row) {
    unindex(row);
    store.delete(FileTable.VERSION_PATHS.key(row.id()));
    if (commandIndex == 0 || row.sizeBytes() == 0) {
      removeSpanList(row.id());
    } else {
      store.put(
          FileTable.UNLINKED.key(row.id()),
          new BinaryEncoder().number(commandIndex).number(row.sizeBytes()).drain());
    }
    countVersion(row, -1);
  }

  /// Releases the data of a removed version, unless that has been done.
  void releaseUnlinked(long id) {
    if (reader.unlinked(id).isPresent()) {
      store.delete(FileTable.UNLINKED.key(id));
      removeSpanList(id);
    }
  }

  private void countVersion(FileVersionRow row, int sign) {
    onHeap(() -> files.versionCount += sign);
    countBytes(sign * (250L + 2L * row.path().length() + row.packed().length));
  }

  // Uploads

  public void putPart(
      MultipartUploadRow upload, MultipartUpload.Part part, List<FileSpanRef> spans) {
    addSpanList(part.id(), spans);
    reader
        .part(upload.upload.id(), part.number())
        .ifPresent(replaced -> removePart(upload, replaced));
    store.put(
        FileTable.PARTS.key(upload.upload.id(), part.number()),
        new BinaryEncoder().json(part).drain());
    countPart(upload, part, 1);
    onHeap(() -> upload.recordActivity(part.modifiedAt()));
  }

  void removeUpload(MultipartUploadRow upload) {
    reader.parts(upload.upload.id(), 0).forEach(part -> removePart(upload, part));
    onHeap(() -> files.remove(upload));
  }

  private void removePart(MultipartUploadRow upload, MultipartUpload.Part part) {
    store.delete(FileTable.PARTS.key(upload.upload.id(), part.number()));
    removeSpanList(part.id());
    countPart(upload, part, -1);
  }

  private void countPart(MultipartUploadRow upload, MultipartUpload.Part part, int sign) {
    onHeap(() -> quotas.countParts(upload.upload.path(), sign * part.sizeBytes()));
    countBytes(sign * (300L + part.checksum().length()));
  }

  // Spans

  /// Gives a new span its ID. Nothing changes until it is [retained][#retain].
  public FileSpanRef stage(long id, FileSpan span) {
    stagedSpans.put(id, span);
    return new FileSpanRef(id, span.lengthBytes());
  }

  /// Adds a reference to a span.
  public void retain(FileSpanRef ref) {
    var staged = stagedSpans.remove(ref.id());
    if (staged == null) {
      adjustRefCount(ref, 1);
    } else {
      addSpan(ref.id(), new FileSpanRow(staged, 1));
    }
  }

  void release(FileSpanRef ref) {
    adjustRefCount(ref, -1);
  }

  void move(long id, FileSpan copy) {
    var row = reader.spanRow(id).orElseThrow();
    removeSpan(id, row.span());
    addSpan(id, new FileSpanRow(copy, row.refCount()));
  }

  /// Records that a span's segment is in use.
  void touch(FileSpan span, Instant at) {
    onHeap(() -> files.segmentOf(span).writtenAt = at);
  }

  private void adjustRefCount(FileSpanRef ref, int delta) {
    var row = reader.spanRow(ref.id()).orElseThrow();
    if (row.refCount() + delta == 0) {
      removeSpan(ref.id(), row.span());
    } else {
      store.put(
          FileTable.SPANS.key(ref.id()),
          new FileSpanRow(row.span(), row.refCount() + delta).encode());
    }
  }

  private void addSpan(long id, FileSpanRow row) {
    store.put(FileTable.SPANS.key(id), row.encode());
    store.put(segmentKey(row.span()), new BinaryEncoder().number(id).drain());
    countSpan(row.span(), 1);
  }

  private void removeSpan(long id, FileSpan span) {
    store.delete(FileTable.SPANS.key(id));
    store.delete(segmentKey(span));
    countSpan(span, -1);
  }

  private void countSpan(FileSpan span, int sign) {
    onHeap(() -> files.countSpan(span, sign));
    countBytes(sign * (60 + 4L * span.checksums().size()));
  }

  private void addSpanList(long owner, List<FileSpanRef> spans) {
    spans.forEach(this::retain);
    forEachListRow(
        owner,
        spans,
        (key, refs) -> {
          var out = new BinaryEncoder();
          store.put(key, out.list(refs, ref -> ref.write(out)).drain());
        });
    countBytes(4L * spans.size());
  }

  private void removeSpanList(long owner) {
    var spans = reader.spans(owner);
    spans.forEach(this::release);
    forEachListRow(owner, spans, (key, _) -> store.delete(key));
    countBytes(-4L * spans.size());
  }

  private void countBytes(long bytes) {
    onHeap(() -> files.namespaceBytes += bytes);
  }

  private static void forEachListRow(
      long owner, List<FileSpanRef> spans, BiConsumer<byte[], List<FileSpanRef>> action) {
    long end = 0;
    for (int first = 0; first < spans.size(); first += SPANS_PER_ROW) {
      var refs = spans.subList(first, Math.min(spans.size(), first + SPANS_PER_ROW));
      end += FileSpanRef.totalBytes(refs);
      action.accept(FileTable.SPAN_LISTS.key(owner, end), refs);
    }
  }

  private static byte[] segmentKey(FileSpan span) {
    return FileTable.SEGMENT_SPANS.key(span.segment(), (long) span.offset() + span.lengthBytes());
  }
}
