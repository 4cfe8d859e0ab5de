package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.metadata.kv.KeyValueReader;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.common.binary.BinaryDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Reads the [FileTable]s. It never touches the heap's tables, and may wait for the disk.
public record FileNamespaceReader(KeyValueReader store) {
  /// A span, and the position of its first byte in the file.
  public record PositionedSpan(long position, FileSpanRef ref) {}

  /// An entry of [FileTable#EXPIRY].
  public record DueVersion(long dueMillis, long id, String path) {}

  /// An entry of [FileTable#UNLINKED].
  public record UnlinkedVersion(long id, long commandIndex, long sizeBytes) {}

  // Versions

  public Optional<FileVersionRow> current(String path) {
    return row(FileTable.CURRENT.key(path));
  }

  /// The current version, or else the newest delete marker.
  public Optional<FileVersionRow> latest(String path) {
    return current(path).or(() -> history(path).findFirst());
  }

  public Optional<FileVersionRow> version(long id) {
    return Optional.ofNullable(store.get(FileTable.VERSION_PATHS.key(id)))
        .map(FileNamespaceReader::text)
        .flatMap(
            path -> current(path).filter(row -> row.id() == id).or(() -> noncurrent(path, id)));
  }

  Optional<FileVersionRow> noncurrent(String path, long id) {
    return row(FileTable.historyKey(path, id));
  }

  public FileVersion view(FileVersionRow row) {
    return row.view(latest(row.path()).orElseThrow().id() == row.id());
  }

  /// The paths of all versions and delete markers, ascending by ID.
  public Stream<Map.Entry<Long, String>> versionPaths(long afterId) {
    return store.stream(
            FileTable.VERSION_PATHS.end(Math.max(0, afterId)), FileTable.VERSION_PATHS.end())
        .map(row -> Map.entry(FileTable.number(row.key(), 0), text(row.value())));
  }

  /// The current versions, by path.
  Stream<FileVersionRow> allCurrent() {
    return rows(FileTable.CURRENT.key(), FileTable.CURRENT.end());
  }

  /// The first path with a prefix that has a current version.
  Optional<String> firstCurrent(String prefix) {
    return firstPath(FileTable.CURRENT.key(prefix), FileTable.CURRENT.end(prefix));
  }

  /// The noncurrent versions and delete markers of a path, the newest first.
  public Stream<FileVersionRow> history(String path) {
    return historyBelow(path, Long.MAX_VALUE);
  }

  Stream<FileVersionRow> historyBelow(String path, long id) {
    return id <= 0 || path.indexOf(0) >= 0
        ? Stream.of()
        : rows(FileTable.historyKey(path, id - 1), FileTable.HISTORY.after(path));
  }

  /// The paths in a key range of [FileTable#HISTORY], without visiting all their versions.
  Stream<String> historyPaths(byte[] from, byte[] to) {
    return Stream.iterate(
            firstPath(from, to),
            Optional::isPresent,
            last -> firstPath(FileTable.HISTORY.after(last.orElseThrow()), to))
        .map(Optional::orElseThrow);
  }

  /// The last version of a deleted file.
  Optional<FileVersionRow> trashed(String path) {
    return current(path).isPresent()
        ? Optional.empty()
        : history(path).filter(row -> !row.deleteMarker()).findFirst();
  }

  /// Whether any version or delete marker outside the trash has a path with this prefix. Steps over
  /// the trash.
  boolean hasVersions(String prefix) {
    return Stream.of(FileTable.CURRENT, FileTable.HISTORY)
        .anyMatch(
            table -> rows(table.key(prefix), table.end(prefix)).anyMatch(row -> !row.trashed()));
  }

  /// The versions that may have expired by `nowMillis`, after a given entry.
  public Stream<DueVersion> due(long afterMillis, long afterId, long nowMillis) {
    return store.stream(
            FileTable.EXPIRY.end(afterMillis, afterId),
            FileTable.EXPIRY.end(Math.max(0, nowMillis)))
        .map(row ->
            new DueVersion(
                FileTable.number(row.key(), 0), FileTable.number(row.key(), 1), text(row.value())));
  }

  /// The removed versions that still have their data, ascending by ID.
  public Stream<UnlinkedVersion> unlinkedAfter(long id) {
    return store.stream(FileTable.UNLINKED.end(id), FileTable.UNLINKED.end())
        .map(row -> decodeUnlinked(FileTable.number(row.key(), 0), row.value()));
  }

  public Optional<UnlinkedVersion> unlinked(long id) {
    return Optional.ofNullable(store.get(FileTable.UNLINKED.key(id)))
        .map(it -> decodeUnlinked(id, it));
  }

  Stream<FileVersionRow> rows(byte[] from, byte[] to) {
    return store.stream(from, to).map(FileVersionRow::decode);
  }

  Optional<String> firstPath(byte[] from, byte[] to) {
    return store.scan(from, to, 1).stream().map(row -> FileTable.path(row.key())).findFirst();
  }

  // Parts

  public Stream<MultipartUpload.Part> parts(long upload, int afterNumber) {
    return store.stream(
            FileTable.PARTS.end(upload, Math.max(0, afterNumber)), FileTable.PARTS.end(upload))
        .map(row -> decodePart(row.value()));
  }

  Optional<MultipartUpload.Part> part(long upload, int number) {
    return Optional.ofNullable(store.get(FileTable.PARTS.key(upload, number)))
        .map(FileNamespaceReader::decodePart);
  }

  // Spans

  /// All spans of a version or part.
  public List<FileSpanRef> spans(long owner) {
    return spansFrom(owner, 0).map(PositionedSpan::ref).toList();
  }

  /// The spans of a version or part, from the one that contains `position`.
  public Stream<PositionedSpan> spansFrom(long owner, long position) {
    return store.stream(
            FileTable.SPAN_LISTS.end(owner, Math.max(0, position)), FileTable.SPAN_LISTS.end(owner))
        .flatMap(row -> decodeSpanList(row).stream())
        .dropWhile(span -> span.position + span.ref.lengthBytes() <= position);
  }

  /// The location of a span that is referenced.
  public FileSpan span(long id) {
    return spanRow(id).orElseThrow().span();
  }

  Optional<FileSpanRow> spanRow(long id) {
    return Optional.ofNullable(store.get(FileTable.SPANS.key(id))).map(FileSpanRow::decode);
  }

  /// The IDs of a segment's spans that end after `offset`, in order.
  public Stream<Long> segmentSpans(long segment, int offset) {
    return store.stream(
            FileTable.SEGMENT_SPANS.end(segment, Math.max(0, offset)),
            FileTable.SEGMENT_SPANS.end(segment))
        .map(row -> new BinaryDecoder(row.value()).number());
  }

  private Optional<FileVersionRow> row(byte[] key) {
    return Optional.ofNullable(store.get(key))
        .map(value -> FileVersionRow.decode(new KeyValueReader.Row(key, value)));
  }

  private static List<PositionedSpan> decodeSpanList(KeyValueReader.Row row) {
    var in = new BinaryDecoder(row.value());
    var refs = in.list(() -> FileSpanRef.read(in));
    long position = FileTable.number(row.key(), 1) - FileSpanRef.totalBytes(refs);
    var spans = new ArrayList<PositionedSpan>();
    for (var ref : refs) {
      spans.add(new PositionedSpan(position, ref));
      position += ref.lengthBytes();
    }
    return spans;
  }

  private static UnlinkedVersion decodeUnlinked(long id, byte[] value) {
    var in = new BinaryDecoder(value);
    return new UnlinkedVersion(id, in.number(), in.number());
  }

  private static MultipartUpload.Part decodePart(byte[] value) {
    return new BinaryDecoder(value).json(MultipartUpload.Part.class);
  }

  private static String text(byte[] value) {
    return new String(value, StandardCharsets.UTF_8);
  }
}
