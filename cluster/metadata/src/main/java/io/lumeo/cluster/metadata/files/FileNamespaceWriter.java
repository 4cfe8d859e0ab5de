package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.common.binary.BinaryEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.BiConsumer;

/// Changes the [FileTable]s for one command, and keeps their indexes consistent.
///
/// It runs off the event loop, which reads the heap's tables meanwhile. Changes to those are
/// therefore collected until [#updateHeap]. Not thread-safe.
public final class FileNamespaceWriter {
  private static final int SPANS_PER_ROW = 128;

  private final FileMetadataTables files;
  private final KeyValueStore store;
  private final FileNamespaceReader reader;
  private final FileVersionRetention retention;
  private final Map<Long, FileSpan> stagedSpans = new HashMap<>();
  private final List<Runnable> heapUpdates = new ArrayList<>();

  public FileNamespaceWriter(FileMetadataTables files) {
    this.files = files;
    this.store = files.store;
    this.reader = new FileNamespaceReader(store);
    this.retention = new FileVersionRetention(files);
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
  }

  /// Replaces a current version, and keeps no history of it.
  void overwrite(FileVersionRow current, FileVersionRow row, List<FileSpanRef> spans) {
    removeCurrent(current);
    push(row, spans, Optional.empty());
    forget(current);
  }

  /// Removes a version. If it was the latest, its predecessor takes over.
  void remove(long id) {
    var row = reader.version(id).orElseThrow();
    if (isCurrent(row)) {
      removeCurrent(row);
    } else {
      store.delete(FileTable.historyKey(row.path(), id));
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
    } else {
      store.delete(FileTable.historyKey(latest.path(), latest.id()));
      makeCurrent(latest);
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

  /// Removes the expired old versions of a path.
  void expire(String path, Instant now) {
    retention
        .expired(reader.history(path).toList(), reader.current(path).isEmpty(), now)
        .forEach(this::remove);
    reindex(path);
  }

  /// Recomputes when each version of a path expires.
  void reindex(String path) {
    var current = reader.current(path);
    current.filter(row -> row.dueMillis() != retention.currentDue(row)).ifPresent(this::putCurrent);
    retention.forEachDue(reader.history(path).toList(), current.isEmpty(), this::reindex);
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
    putHistory(latest, retention.justReplacedDue(latest));
  }

  private void makeCurrent(FileVersionRow row) {
    putCurrent(row);
    onHeap(() -> files.countFile(row.sizeBytes(), 1));
  }

  private void removeCurrent(FileVersionRow row) {
    store.delete(FileTable.CURRENT.key(row.path()));
    onHeap(() -> files.countFile(row.sizeBytes(), -1));
  }

  private void putCurrent(FileVersionRow row) {
    store.put(FileTable.CURRENT.key(row.path()), indexed(row, retention.currentDue(row)).encode());
  }

  private void putHistory(FileVersionRow row, long dueMillis) {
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
    removeSpanList(row.id());
    countVersion(row, -1);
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
    countPart(part, 1);
    onHeap(() -> upload.recordActivity(part.modifiedAt()));
  }

  void removeUpload(MultipartUploadRow upload) {
    reader.parts(upload.upload.id(), 0).forEach(part -> removePart(upload, part));
    onHeap(() -> files.remove(upload));
  }

  private void removePart(MultipartUploadRow upload, MultipartUpload.Part part) {
    store.delete(FileTable.PARTS.key(upload.upload.id(), part.number()));
    removeSpanList(part.id());
    countPart(part, -1);
  }

  private void countPart(MultipartUpload.Part part, int sign) {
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
