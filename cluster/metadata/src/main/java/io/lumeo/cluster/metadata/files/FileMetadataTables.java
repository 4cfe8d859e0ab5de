package io.lumeo.cluster.metadata.files;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.ObjectLockConfig;
import io.lumeo.cluster.protocol.files.ObjectRetention;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The file metadata that is on the heap. The rest is in the [FileTable]s of the store. It is
/// changed only on the event loop, and only while a command is applied.
public final class FileMetadataTables {
  /// The last version that a scan has visited, in the order of paths and then the newest first.
  public record ScanCursor(String path, long id) {
    static final ScanCursor START = new ScanCursor("", 0);
  }

  final ExtentGeometry geometry;

  /// Its monitor is held while a command changes it, and while a snapshot of it is taken.
  public final KeyValueStore store;

  /// The prefixes whose rules have changed, each with the last version whose expiry has been
  /// recomputed.
  public final TreeMap<String, ScanCursor> expiryScans = new TreeMap<>();

  public final ReplicaCountScan replicaCountScan = new ReplicaCountScan();
  public final TreeMap<Long, List<FileSpanRef>> pendingUploads = new TreeMap<>();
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

  public long fileCount;
  public long versionCount;
  public long fileBytes;
  public long liveBytes;
  public long garbageBytes;

  /// The estimated heap usage of multipart uploads and properties.
  public long memoryBytes;

  /// The heap that the store's rows would take in protocol 1.1. Its masters reject commands by this
  /// number, so the formula is part of the log's format until the limit is lifted.
  public long namespaceBytes;

  public boolean isLimitLifted;

  /// Whether [io.lumeo.cluster.metadata.ClusterMetadataCommand.ActivateProtocol] has been applied.
  public boolean isProtocolActivated;

  /// Whether the expiry scan of the root is marking the trash that protocol 1.2 left unmarked.
  public boolean isMarkingTrash;

  public FileMetadataTables(ExtentGeometry geometry, KeyValueStore store) {
    this.store = store;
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

  /// Sets or removes the rule of a prefix, and passes its settings on to the rules that inherit
  /// them.
  void setRule(String prefix, @Nullable DirectoryStorageRule rule) {
    storeRule(prefix, rule == null || prefix.isEmpty() ? rule : rule.under(parentOf(prefix)));
    for (var child : rulesBelow(prefix)) {
      var resolved = child.under(parentOf(child.prefix()));
      if (!resolved.equals(child)) {
        storeRule(child.prefix(), resolved);
      }
    }
  }

  /// Whether [#setRule] would make a prefix keep versions that has kept none so far.
  boolean beginsKeepingVersions(String prefix, @Nullable DirectoryStorageRule rule) {
    var parent = prefix.isEmpty() ? DirectoryStorageRule.DEFAULT : parentOf(prefix);
    var after = rule == null ? parent : prefix.isEmpty() ? rule : rule.under(parent);
    return rule(prefix).keepVersions().isZero() && after.keepVersions().isPositive();
  }

  /// Applies the replica count of a rule to the existing files that have or inherit it.
  void applyReplicaCount(String prefix) {
    replicaCountScan.start(prefix);
    for (var child : rulesBelow(prefix)) {
      if (child.isInherited(DirectoryStorageRule.Setting.REPLICAS)
          && replicaCountScan.prefixes.contains(parentOf(child.prefix()).prefix())) {
        replicaCountScan.start(child.prefix());
      }
    }
  }

  /// Each parent precedes its children.
  private List<DirectoryStorageRule> rulesBelow(String prefix) {
    return rules.tailMap(prefix, false).values().stream()
        .takeWhile(it -> it.prefix().startsWith(prefix))
        .toList();
  }

  private DirectoryStorageRule parentOf(String prefix) {
    return rule(prefix.substring(0, prefix.offsetByCodePoints(prefix.length(), -1)));
  }

  /// Restarts only the scans whose results change.
  private void storeRule(String prefix, @Nullable DirectoryStorageRule rule) {
    var before = rule(prefix);
    if (rule == null) {
      rules.remove(prefix);
      rules.putIfAbsent("", DirectoryStorageRule.DEFAULT);
    } else {
      rules.put(prefix, rule);
    }
    var after = rule(prefix);
    if (after.keepsLessThan(before)
        || before.keepsLessThan(after)
        || (after.keepVersions().isPositive()
            && after.inherits() != null
            && !after.keepTrash().equals(before.keepTrash()))) {
      startExpiryScan(prefix);
    }
    replicaCountScan.onRuleChanged(prefix, before, after);
  }

  /// Schedules the recomputation of when the versions under a prefix expire.
  public void startExpiryScan(String prefix) {
    if (versionCount > 0) {
      expiryScans.put(prefix, ScanCursor.START);
    }
  }

  void countFile(long sizeBytes, int sign) {
    fileCount += sign;
    fileBytes += sign * sizeBytes;
  }

  // Uploads and properties

  public void add(MultipartUploadRow row) {
    uploads.put(row.upload.id(), row);
    uploadsByPath.put(row.key(), row);
    memoryBytes += row.memoryBytes();
  }

  void remove(MultipartUploadRow row) {
    uploads.remove(row.upload.id());
    uploadsByPath.remove(row.key());
    memoryBytes -= row.memoryBytes();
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

  public SortedMap<String, String> properties(String prefix) {
    return properties.subMap(prefix, ClusterFilePaths.prefixUpperBound(prefix));
  }

  private static long memoryBytes(String key, @Nullable String value) {
    return value == null ? 0 : 140L + 2L * (key.length() + value.length());
  }

  // Spans and segments

  FileSegmentRow segmentOf(FileSpan span) {
    return requireNonNull(segments.get(span.segment()));
  }

  void countSpan(FileSpan span, int sign) {
    var segment = segmentOf(span);
    segment.spanCount += sign;
    segment.endBytes = Math.max(segment.endBytes, span.offset() + span.lengthBytes());
    segment.liveBytes += sign * span.lengthBytes();
    liveBytes += (long) sign * span.lengthBytes();
    index(segment);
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

  /// Whether new versions of a path get a retention that nobody can shorten.
  public boolean hasDefaultCompliance(String path) {
    var config = properties.get(ObjectLockPolicy.configKey(path));
    return config != null
        && S3PropertyKeys.decode(config, ObjectLockConfig.class).mode()
            == ObjectRetention.Mode.COMPLIANCE;
  }
}
