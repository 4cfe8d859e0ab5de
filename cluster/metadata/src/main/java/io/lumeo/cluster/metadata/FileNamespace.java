package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.files.FileNamespaceReader;
import io.lumeo.cluster.metadata.files.FileQueryExecutor;
import io.lumeo.cluster.metadata.files.FileVersionRow;
import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/// Queries the paths, versions, spans and upload parts, each call at one point between two
/// commands.
///
/// Every method may wait for the disk, and so must not be called on an event loop. It throws
/// [java.io.UncheckedIOException] if the store fails. Thread-safe.
public final class FileNamespace {
  private static final int PAGE_SPANS = 128;
  private static final int PAGE_PARTS = 1000;
  private static final int PAGE_EXPIRY = 500;

  /// Removing a version takes time for each of its spans.
  private static final long PAGE_EXPIRY_BYTES = 8L << 30;

  /// Consecutive spans. [FileMetadataView#withSegments] adds their replicas.
  ///
  /// @param position of the first span in its file
  public record Spans(long position, List<FileSpan> spans) {}

  /// A version with its first spans.
  public record LocatedVersion(FileVersion version, Spans spans) {}

  /// The bytes that a version has in each segment.
  public record VersionUsage(long id, String path, SortedMap<Long, Long> bytesBySegment) {}

  /// Versions that may have expired.
  ///
  /// @param versions for one [ClusterMetadataCommand.ExpireDueVersions]
  /// @param currentPaths the paths whose current version is due
  /// @param lastDueMillis with `lastId`, the end of this page in the index
  public record ExpiryPage(
      List<Long> versions, List<String> currentPaths, long lastDueMillis, long lastId) {
    /// The page before the first.
    public static final ExpiryPage START = new ExpiryPage(List.of(), List.of(), 0, 0);
  }

  private final KeyValueStore store;

  FileNamespace(KeyValueStore store) {
    this.store = store;
  }

  /// Returns the latest version of a path, which may be a delete marker.
  public Optional<FileVersion> head(String path) {
    return read(reader -> reader.latest(path).map(row -> row.view(true)));
  }

  /// Like [#head], with the first page of spans.
  public Optional<LocatedVersion> locateHead(String path) {
    return read(reader ->
        reader
            .latest(path)
            .map(row ->
                new LocatedVersion(
                    row.view(true), spansFrom(reader, row.id(), 0).orElseGet(() -> endOf(row)))));
  }

  public Optional<FileVersion> version(long id) {
    return read(reader -> reader.version(id).map(reader::view));
  }

  public FileListingPage list(FileListingQuery query) {
    return read(reader -> new FileQueryExecutor(reader, query).page());
  }

  /// Returns a page of the spans of a version or upload part, from the one that contains a
  /// position. A removed version has them until they are released.
  public Optional<Spans> locate(long version, long position) {
    return read(reader ->
        spansFrom(reader, version, position)
            .or(() -> reader.version(version).map(FileNamespace::endOf)));
  }

  /// Returns a page of the spans of a segment that end after an offset.
  public Spans spans(long segment, int fromOffset) {
    return read(reader ->
        new Spans(
            0,
            reader.segmentSpans(segment, fromOffset).limit(PAGE_SPANS).map(reader::span).toList()));
  }

  /// Returns a page of the parts of a multipart upload.
  public List<MultipartUpload.Part> parts(long upload, int afterPart) {
    return read(reader -> reader.parts(upload, afterPart).limit(PAGE_PARTS).toList());
  }

  /// Returns a page of the versions and delete markers, ascending by ID.
  public List<VersionUsage> usage(long afterId, int limit) {
    return read(reader ->
        reader
            .versionPaths(afterId)
            .limit(limit)
            .map(each ->
                new VersionUsage(
                    each.getKey(), each.getValue(), bytesBySegment(reader, each.getKey())))
            .toList());
  }

  /// Returns the next page that is due. It visits no version that expires later.
  public Optional<ExpiryPage> expiry(ExpiryPage previous, Instant now) {
    return read(reader -> {
      var entries =
          reader.due(previous.lastDueMillis, previous.lastId, now.toEpochMilli()).iterator();
      var due = new ArrayList<FileNamespaceReader.DueVersion>();
      var current = new ArrayList<String>();
      long bytes = 0;
      while (due.size() < PAGE_EXPIRY && bytes < PAGE_EXPIRY_BYTES && entries.hasNext()) {
        var entry = entries.next();
        due.add(entry);
        bytes += reader.version(entry.id()).orElseThrow().sizeBytes();
        reader
            .current(entry.path())
            .filter(row -> row.id() == entry.id())
            .ifPresent(row -> current.add(row.path()));
      }
      var ids = due.stream().map(FileNamespaceReader.DueVersion::id).toList();
      return due.isEmpty()
          ? Optional.empty()
          : Optional.of(
              new ExpiryPage(ids, current, due.getLast().dueMillis(), due.getLast().id()));
    });
  }

  /// Returns a page of the removed versions that still have their data, ascending by ID.
  ///
  /// @param lastCommandIndex versions that a later command removed are skipped
  public List<Long> unlinked(long afterId, long lastCommandIndex) {
    return read(reader -> {
      var entries =
          reader
              .unlinkedAfter(afterId)
              .filter(it -> it.commandIndex() <= lastCommandIndex)
              .iterator();
      var ids = new ArrayList<Long>();
      long bytes = 0;
      while (ids.size() < PAGE_EXPIRY && bytes < PAGE_EXPIRY_BYTES && entries.hasNext()) {
        var entry = entries.next();
        ids.add(entry.id());
        bytes += entry.sizeBytes();
      }
      return ids;
    });
  }

  /// Returns those of the paths of which a version has data in these segments.
  public List<String> pathsWithDataIn(Set<Long> segments, List<String> paths) {
    return segments.isEmpty()
        ? List.of()
        : read(reader ->
            paths.stream()
                .filter(path ->
                    Stream.concat(reader.current(path).stream(), reader.history(path))
                        .anyMatch(row -> hasDataIn(reader, row.id(), segments)))
                .toList());
  }

  /// Whether the store is [nearly full][KeyValueStore#isNearlyFull].
  public boolean isNearlyFull() {
    return store.isNearlyFull();
  }

  /// Returns the first paths of which a version has data in these segments. It may visit every
  /// version.
  List<String> pathsIn(Set<Long> segments, int limit) {
    return segments.isEmpty()
        ? List.of()
        : read(reader ->
            reader
                .versionPaths(0)
                .filter(version -> hasDataIn(reader, version.getKey(), segments))
                .map(Map.Entry::getValue)
                .distinct()
                .limit(limit)
                .sorted()
                .toList());
  }

  private static boolean hasDataIn(FileNamespaceReader reader, long version, Set<Long> segments) {
    return !Collections.disjoint(segments, bytesBySegment(reader, version).keySet());
  }

  private <T> T read(Function<FileNamespaceReader, T> query) {
    KeyValueStore.Snapshot snapshot;
    synchronized (store) {
      snapshot = store.snapshot();
    }
    try (snapshot) {
      return query.apply(new FileNamespaceReader(snapshot));
    }
  }

  private static Optional<Spans> spansFrom(FileNamespaceReader reader, long owner, long position) {
    var page = reader.spansFrom(owner, position).limit(PAGE_SPANS).toList();
    return page.stream()
        .findFirst()
        .map(first ->
            new Spans(
                first.position(),
                page.stream().map(each -> reader.span(each.ref().id())).toList()));
  }

  private static Spans endOf(FileVersionRow row) {
    return new Spans(row.sizeBytes(), List.of());
  }

  private static SortedMap<Long, Long> bytesBySegment(FileNamespaceReader reader, long version) {
    var bytes = new TreeMap<Long, Long>();
    reader
        .spans(version)
        .forEach(ref ->
            bytes.merge(reader.span(ref.id()).segment(), (long) ref.lengthBytes(), Long::sum));
    return bytes;
  }
}
