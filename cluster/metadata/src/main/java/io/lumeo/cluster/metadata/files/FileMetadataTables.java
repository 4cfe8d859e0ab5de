package io.lumeo.cluster.metadata.files;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.ObjectLockConfig;
import io.lumeo.cluster.protocol.files.ObjectRetention;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The tables of file metadata, with mutators that keep counters and indexes consistent. Not
/// thread-safe.
public final class FileMetadataTables {
  final ExtentGeometry geometry;

  /// The latest version of each file that is not deleted.
  public final TreeMap<String, FileVersionRow> current = new TreeMap<>(ClusterFilePaths.ORDER);

  /// All other versions and delete markers, the oldest first. No list is empty, and that of a path
  /// without a current version ends with a marker.
  final TreeMap<String, List<FileVersionRow>> history = new TreeMap<>(ClusterFilePaths.ORDER);

  public final TreeMap<Long, FileVersionRow> versions = new TreeMap<>();
  public final TreeMap<Long, List<FileSpanRow>> pendingUploads = new TreeMap<>();
  public final TreeMap<Long, MultipartUploadRow> uploads = new TreeMap<>();
  public final TreeMap<MultipartUploadRow.Key, MultipartUploadRow> uploadsByPath =
      new TreeMap<>(MultipartUploadRow.Key.ORDER);
  public final TreeMap<String, DirectoryStorageRule> rules = new TreeMap<>(ClusterFilePaths.ORDER);
  public final TreeMap<String, String> properties = new TreeMap<>(ClusterFilePaths.ORDER);
  public final TreeMap<Long, FileSegmentRow> segments = new TreeMap<>();
  public final TreeMap<Long, FileSegmentRow> unsealed = new TreeMap<>();

  /// The sealed segments that are sparse.
  public final TreeMap<Long, FileSegmentRow> sparse = new TreeMap<>();

  /// The results of recent changes by change id, oldest first.
  public final LinkedHashMap<Long, Long> recentChanges = new LinkedHashMap<>();

  public long fileBytes;
  public long liveBytes;
  public long garbageBytes;
  public long memoryBytes;

  public FileMetadataTables(ExtentGeometry geometry) {
    this.geometry = geometry;
    rules.put("", DirectoryStorageRule.DEFAULT);
  }

  /// Returns the rule with the longest matching prefix.
  public DirectoryStorageRule rule(String path) {
    for (var bound = path; ; ) {
      var rule = requireNonNull(rules.floorEntry(bound)).getValue();
      if (path.startsWith(rule.prefix())) {
        return rule;
      }
      bound = path.substring(0, Arrays.mismatch(path.toCharArray(), rule.prefix().toCharArray()));
    }
  }

  // Versions

  public @Nullable FileVersionRow latest(String path) {
    var row = current.get(path);
    var older = row == null ? history.get(path) : null;
    return older == null ? row : older.getLast();
  }

  /// Whether any version or delete marker has a path with this prefix.
  boolean hasVersions(String prefix) {
    return Stream.of(current.ceilingKey(prefix), history.ceilingKey(prefix))
        .anyMatch(path -> path != null && path.startsWith(prefix));
  }

  /// The last version of a deleted file.
  @Nullable FileVersionRow trashed(String path) {
    return current.containsKey(path)
        ? null
        : history.getOrDefault(path, List.of()).reversed().stream()
            .filter(row -> !row.deleteMarker)
            .findFirst()
            .orElse(null);
  }

  /// Adds the latest version of a path, and moves the previous one to the history.
  public void push(FileVersionRow row) {
    var replaced = current.remove(row.path);
    if (replaced != null) {
      fileBytes -= replaced.sizeBytes;
      addToHistory(replaced);
    }
    if (row.deleteMarker) {
      addToHistory(row);
    } else {
      setCurrent(row);
    }
    versions.put(row.id, row);
    memoryBytes += row.memoryBytes();
    retain(row.spans);
  }

  /// Removes a version. If it was the latest, its predecessor takes over.
  void remove(FileVersionRow row) {
    var older = history.getOrDefault(row.path, new ArrayList<>());
    if (current.remove(row.path, row)) {
      fileBytes -= row.sizeBytes;
    } else {
      older.remove(Collections.binarySearch(older, row, Comparator.comparingLong(it -> it.id)));
    }
    if (!older.isEmpty() && !older.getLast().deleteMarker && !current.containsKey(row.path)) {
      setCurrent(older.removeLast());
    }
    if (older.isEmpty()) {
      history.remove(row.path);
    }
    versions.remove(row.id);
    memoryBytes -= row.memoryBytes();
    release(row.spans);
  }

  void setMetadata(FileVersionRow row, SortedMap<String, String> metadata) {
    memoryBytes -= row.memoryBytes();
    row.packed = FileVersionRow.pack(row.etag(), metadata);
    memoryBytes += row.memoryBytes();
  }

  private void setCurrent(FileVersionRow row) {
    current.put(row.path, row);
    fileBytes += row.sizeBytes;
  }

  private void addToHistory(FileVersionRow row) {
    history.computeIfAbsent(row.path, _ -> new ArrayList<>(2)).add(row);
  }

  // Uploads and properties

  public void add(MultipartUploadRow row) {
    uploads.put(row.upload.id(), row);
    uploadsByPath.put(row.key(), row);
    memoryBytes += row.memoryBytes();
  }

  public void add(MultipartUploadRow row, MultipartUploadRow.PartRow part) {
    retain(part.spans());
    memoryBytes += part.memoryBytes();
    var replaced = row.parts.put(part.part().number(), part);
    if (replaced != null) {
      releasePart(replaced);
    }
  }

  void remove(MultipartUploadRow row) {
    uploads.remove(row.upload.id());
    uploadsByPath.remove(row.key());
    memoryBytes -= row.memoryBytes();
    row.parts.values().forEach(this::releasePart);
  }

  private void releasePart(MultipartUploadRow.PartRow part) {
    memoryBytes -= part.memoryBytes();
    release(part.spans());
  }

  public void setProperty(String key, @Nullable String value) {
    var old = value == null ? properties.remove(key) : properties.put(key, value);
    memoryBytes += memoryBytes(key, value) - memoryBytes(key, old);
  }

  /// Suspends all S3 access keys that are not already suspended.
  public void suspendKeys() {
    new TreeMap<>(properties(S3PropertyKeys.KEY))
        .forEach((key, value) -> {
          if (!value.startsWith(S3PropertyKeys.SUSPENDED)) {
            setProperty(key, S3PropertyKeys.SUSPENDED + value);
          }
        });
  }

  /// Returns the ids of the suspended access keys.
  public List<String> suspendedKeys() {
    return properties(S3PropertyKeys.KEY).entrySet().stream()
        .filter(key -> key.getValue().startsWith(S3PropertyKeys.SUSPENDED))
        .map(key -> key.getKey().substring(S3PropertyKeys.KEY.length()))
        .toList();
  }

  /// Whether a bucket has Object Lock or lifecycle rules.
  public boolean hasBucketConfigs() {
    return !properties(S3PropertyKeys.OBJECT_LOCK).isEmpty()
        || !properties(S3PropertyKeys.LIFECYCLE).isEmpty();
  }

  public SortedMap<String, String> properties(String prefix) {
    return properties.subMap(prefix, ClusterFilePaths.prefixUpperBound(prefix));
  }

  private static long memoryBytes(String key, @Nullable String value) {
    return value == null ? 0 : 140L + 2L * (key.length() + value.length());
  }

  // Spans and segments

  /// Increments the spans' reference counts. A span is listed in its segment only while it is
  /// referenced.
  public void retain(List<FileSpanRow> spans) {
    for (var span : spans) {
      if (span.refCount++ == 0) {
        addToSegment(span);
      }
    }
  }

  public void release(List<FileSpanRow> spans) {
    for (var span : spans) {
      if (--span.refCount == 0) {
        removeFromSegment(span);
      }
    }
  }

  void move(FileSpanRow span, FileSegmentRow segment, int offset) {
    removeFromSegment(span);
    span.segment = segment;
    span.offset = offset;
    addToSegment(span);
  }

  /// Adds a segment, or reindexes it after a change.
  public void index(FileSegmentRow segment) {
    segments.put(segment.id, segment);
    garbageBytes -= segment.indexedGarbageBytes;
    segment.indexedGarbageBytes = segment.garbageBytes(geometry);
    garbageBytes += segment.indexedGarbageBytes;
    if (segment.sealedAt == null) {
      unsealed.put(segment.id, segment);
      return;
    }
    unsealed.remove(segment.id);
    if (segment.isSparse(geometry)) {
      sparse.put(segment.id, segment);
    } else {
      sparse.remove(segment.id);
    }
  }

  void remove(FileSegmentRow segment) {
    segments.remove(segment.id);
    garbageBytes -= segment.indexedGarbageBytes;
    unsealed.remove(segment.id);
    sparse.remove(segment.id);
  }

  private void addToSegment(FileSpanRow span) {
    var segment = span.segment;
    segment.spans.add(segment.indexAt(span.offset), span);
    segment.endBytes = Math.max(segment.endBytes, span.end());
    segment.liveBytes += span.lengthBytes;
    liveBytes += span.lengthBytes;
    memoryBytes += span.memoryBytes();
    index(segment);
  }

  private void removeFromSegment(FileSpanRow span) {
    var segment = span.segment;
    segment.spans.remove(segment.indexAt(span.offset));
    segment.liveBytes -= span.lengthBytes;
    liveBytes -= span.lengthBytes;
    memoryBytes -= span.memoryBytes();
    index(segment);
  }

  /// Whether new versions of a path get a retention that nobody can shorten.
  public boolean hasDefaultCompliance(String path) {
    var config = properties.get(ObjectLockPolicy.configKey(path));
    return config != null
        && S3PropertyKeys.decode(config, ObjectLockConfig.class).mode()
            == ObjectRetention.Mode.COMPLIANCE;
  }
}
