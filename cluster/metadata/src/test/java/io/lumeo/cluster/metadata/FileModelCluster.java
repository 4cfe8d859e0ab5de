package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/// A [ModelCluster] with a manual clock, for tests whose files have no data.
final class FileModelCluster {
  final ModelCluster cluster = ModelCluster.of(ExtentGeometry.STANDARD, 3, 100);
  Instant now = Instant.parse("2030-01-01T12:00:00Z");

  /// Activates protocol 1.3, and marks the existing trash.
  void upgrade() {
    cluster.apply(new ClusterMetadataCommand.ActivateProtocol());
    finishScans();
  }

  long put(String path) {
    return put(path, Map.of());
  }

  long put(String path, Map<String, String> metadata) {
    var content = new ClusterFileChange.UploadContent(0, 0, null, "");
    return apply(
        new ClusterFileChange.Put(path, content, new TreeMap<>(metadata), FilePrecondition.NONE));
  }

  /// Checks the invariants only at the end, because each check reads all files.
  void putAll(List<String> paths) {
    var content = new ClusterFileChange.UploadContent(0, 0, null, "");
    applyAll(
        paths.stream()
            .map(path ->
                new ClusterFileChange.Put(path, content, new TreeMap<>(), FilePrecondition.NONE)));
  }

  void applyAll(Stream<ClusterFileChange> changes) {
    cluster.applyAll(
        changes.map(change -> new ClusterMetadataCommand.ChangeFiles(0, change, now)).toList());
  }

  long delete(String path) {
    return apply(new ClusterFileChange.Delete(path, FilePrecondition.NONE));
  }

  /// Returns a change to a rule without a trash.
  static ClusterFileChange setRule(String prefix, Duration keepVersions) {
    return new ClusterFileChange.SetRule(
        new DirectoryStorageRule(prefix, keepVersions, Duration.ZERO, RedundancyPolicy.DEFAULT));
  }

  /// Advances the clock, and proposes what the leader would.
  void collectAfter(Duration time) {
    now = now.plus(time);
    finishScans();
    for (var page = namespace().expiry(FileNamespace.ExpiryPage.START, now);
        page.isPresent();
        page = namespace().expiry(page.get(), now)) {
      cluster.apply(new ClusterMetadataCommand.ExpireDueVersions(page.get().versions(), now));
      applyAll(page.get().currentPaths().stream().map(ClusterFileChange.ExpireObject::new));
    }
    files().idleUploads(now).forEach(id -> apply(new ClusterFileChange.AbortUpload(id, true)));
  }

  private void finishScans() {
    while (files().hasPendingScans()) {
      cluster.apply(new ClusterMetadataCommand.AdvanceFileScans(now));
    }
  }

  /// Returns the ids of all versions and delete markers.
  List<Long> ids() {
    return namespace().usage(0, Integer.MAX_VALUE).stream()
        .map(FileNamespace.VersionUsage::id)
        .toList();
  }

  Map<String, String> metadata(long version) {
    return namespace().version(version).orElseThrow().metadata();
  }

  long apply(ClusterFileChange change) {
    return cluster.apply(new ClusterMetadataCommand.ChangeFiles(0, change, now)).pid();
  }

  void assertRejected(Code code, ClusterFileChange change) {
    cluster.assertRejected(code, new ClusterMetadataCommand.ChangeFiles(0, change, now));
  }

  FileMetadataView files() {
    return cluster.state.files();
  }

  FileNamespace namespace() {
    return cluster.state.namespace();
  }
}
