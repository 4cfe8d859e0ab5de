package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.codec.FileRowBatches;
import io.lumeo.cluster.metadata.restore.BackupCommandHandler;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import java.lang.foreign.ValueLayout;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/// Applies the leader's background commands for files, each with a bounded amount of work. It runs
/// off the event loop.
public final class FileMaintenanceHandler {
  /// Part of the log's format.
  private static final int PAGE_PATHS = 500;

  private static final int PAGE_VERSIONS = 500;

  /// A page of the replica count scan ends with the file that reaches this many rows and spans.
  private static final int PAGE_READS = 2000;

  private final ClusterMetadataTables tables;
  private final FileMetadataTables files;
  private final LoopCaller loop;
  private final FileNamespaceReader reader;
  private final FileNamespaceWriter writer;

  public FileMaintenanceHandler(
      ClusterMetadataTables tables, LoopCaller loop, FileNamespaceWriter writer) {
    this.tables = tables;
    this.files = tables.files;
    this.loop = loop;
    this.reader = new FileNamespaceReader(files.store);
    this.writer = writer;
  }

  /// Applies a command.
  ///
  /// @throws ClusterException if it is rejected
  public void apply(ClusterMetadataCommand.FileMaintenanceCommand command) throws ClusterException {
    switch (command) {
      case ClusterMetadataCommand.LiftFileLimit _ ->
          writer.onHeap(() -> files.isLimitLifted = true);
      case ClusterMetadataCommand.ActivateProtocol _ -> activateProtocol();
      case ClusterMetadataCommand.ExpireDueVersions c -> writer.expire(c.versions(), c.at());
      case ClusterMetadataCommand.ReleaseUnlinked(var ids) -> ids.forEach(writer::releaseUnlinked);
      case ClusterMetadataCommand.AdvanceFileScans(var at) -> {
        advanceReplicaCountScan(at);
        advanceExpiryScan();
      }
      case ClusterMetadataCommand.LoadFileRows rows -> load(rows);
    }
  }

  /// The pending expiry scans differ between masters that migrated at different times. That of the
  /// root starts again here and precedes the others, so all masters mark the same pages.
  private void activateProtocol() {
    if (!files.isProtocolActivated && files.versionCount > files.fileCount) {
      loop.run(() -> {
        files.isMarkingTrash = true;
        files.startExpiryScan("");
      });
      advanceExpiryScan(); // a small cluster is done at once
    }
    writer.onHeap(() -> files.isProtocolActivated = true);
  }

  /// Expires a page of paths, for a leader of protocol 1.1. Only that protocol's limit on files
  /// bounds the work.
  void expirePage(String after, Instant at) throws ClusterException {
    if (files.isLimitLifted) {
      throw new ClusterException(
          ClusterException.Code.REFUSED,
          "expiry by path has ended with the upgrade; the leader expires versions by itself");
    }
    reader
        .historyPaths(FileTable.HISTORY.after(after), FileTable.HISTORY.end())
        .limit(PAGE_PATHS)
        .toList()
        .forEach(path -> writer.expire(reader.history(path).map(FileVersionRow::id).toList(), at));
  }

  void advanceReplicaCountScan(Instant at) throws ClusterException {
    var scan = files.replicaCountScan;
    if (scan.prefixes.isEmpty()) {
      return;
    }
    var unvisited = new TreeMap<Long, String>();
    reader
        .versionPaths(scan.afterId)
        .limit(PAGE_READS + 1L)
        .forEach(version -> unvisited.put(version.getKey(), version.getValue()));
    files.uploads.tailMap(scan.afterId, false).values().stream()
        .limit(PAGE_READS + 1L)
        .forEach(row -> unvisited.put(row.upload.id(), row.upload.path()));
    var found = new TreeMap<Long, ReplicaCountScan.Demand>();
    for (int reads = 0; reads < PAGE_READS && !unvisited.isEmpty(); ) {
      var next = unvisited.pollFirstEntry();
      reads += 1 + collectFile(found, next.getKey(), demand(next.getValue()));
    }
    boolean isLast = unvisited.isEmpty();
    if (isLast) {
      collectPendingUploads(found);
    }
    loop.run(() -> {
      found.forEach(scan::add);
      if (isLast) {
        new FileSegmentChangeHandler(tables, at).finishReplicaCountScan();
      } else {
        scan.afterId = unvisited.firstKey() - 1;
      }
    });
  }

  /// The replica count scan does not return to an upload that it has visited.
  void onPartAdded(MultipartUpload upload, List<FileSpanRef> spans) {
    if (upload.id() <= files.replicaCountScan.afterId) {
      var found = new TreeMap<Long, ReplicaCountScan.Demand>();
      collect(found, spans, demand(upload.path()));
      writer.onHeap(() -> found.forEach(files.replicaCountScan::add));
    }
  }

  /// Visits a version or a multipart upload, and returns the number of its parts and spans.
  private int collectFile(
      Map<Long, ReplicaCountScan.Demand> found, long id, ReplicaCountScan.Demand demand) {
    var parts =
        files.uploads.containsKey(id)
            ? reader.parts(id, 0).toList()
            : List.<MultipartUpload.Part>of();
    var spans = new ArrayList<>(reader.spans(id));
    parts.forEach(part -> spans.addAll(reader.spans(part.id())));
    collect(found, spans, demand);
    return parts.size() + spans.size();
  }

  private void collectPendingUploads(Map<Long, ReplicaCountScan.Demand> found) {
    // The path of a pending upload is not known yet.
    files
        .pendingUploads
        .values()
        .forEach(spans ->
            collect(found, spans, new ReplicaCountScan.Demand(0, ReplicaCounts.MAX_REPLICAS)));
  }

  private void collect(
      Map<Long, ReplicaCountScan.Demand> found,
      List<FileSpanRef> spans,
      ReplicaCountScan.Demand demand) {
    spans.forEach(ref ->
        found.merge(reader.span(ref.id()).segment(), demand, ReplicaCountScan.Demand::merge));
  }

  private ReplicaCountScan.Demand demand(String path) {
    return files.replicaCountScan.demand(files.rule(path));
  }

  /// Visits the old versions, and in a bucket with lifecycle rules all versions.
  private void advanceExpiryScan() {
    var scan = files.expiryScans.firstEntry();
    if (scan == null) {
      return;
    }
    var prefix = scan.getKey();
    var last = scan.getValue();
    boolean isFirst = last.equals(FileMetadataTables.ScanCursor.START);
    var rows =
        new TreeSet<>(
            Comparator.comparing(FileVersionRow::path, ClusterFilePaths.ORDER)
                .thenComparing(FileVersionRow::id, Comparator.reverseOrder()));
    var history =
        isFirst ? FileTable.HISTORY.key(prefix) : FileTable.historyKey(last.path(), last.id() - 1);
    reader.rows(history, FileTable.HISTORY.end(prefix)).limit(PAGE_VERSIONS).forEach(rows::add);
    if (files.properties.containsKey(S3PropertyKeys.LIFECYCLE + ClusterFilePaths.bucket(prefix))) {
      var current = isFirst ? FileTable.CURRENT.key(prefix) : FileTable.CURRENT.after(last.path());
      reader.rows(current, FileTable.CURRENT.end(prefix)).limit(PAGE_VERSIONS).forEach(rows::add);
    }
    var page = rows.stream().limit(PAGE_VERSIONS).toList();
    writer.reindex(page.stream().filter(row -> !isUnmarkedTrash(row)).toList());
    page.stream().filter(this::isUnmarkedTrash).forEach(writer::markTrashed);
    writer.onHeap(() -> {
      if (page.size() < PAGE_VERSIONS) {
        files.expiryScans.remove(prefix);
        files.isMarkingTrash = false;
      } else {
        files.expiryScans.put(
            prefix, new FileMetadataTables.ScanCursor(page.getLast().path(), page.getLast().id()));
      }
    });
  }

  /// The scan of the root visits only noncurrent versions and delete markers.
  private boolean isUnmarkedTrash(FileVersionRow row) {
    return files.isMarkingTrash
        && !row.trashed()
        && files.rule(row.path()).keepVersions().isZero()
        && !files.properties.containsKey(ObjectLockPolicy.configKey(row.path()));
  }

  private void load(ClusterMetadataCommand.LoadFileRows command) throws ClusterException {
    if (!loop.call(() -> new BackupCommandHandler(tables).isStateEmpty())) {
      throw new ClusterException(ClusterException.Code.STALE, "the restore has already finished");
    }
    if (command.attempt() != tables.backups.loadAttempt) {
      files.store.clear();
      writer.onHeap(() -> tables.backups.loadAttempt = command.attempt());
    }
    FileRowBatches.write(command.rows().toArray(ValueLayout.JAVA_BYTE), files.store);
  }
}
