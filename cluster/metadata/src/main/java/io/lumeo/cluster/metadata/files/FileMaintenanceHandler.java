package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.codec.FileRowBatches;
import io.lumeo.cluster.metadata.restore.BackupCommandHandler;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import java.lang.foreign.ValueLayout;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/// Applies the leader's background commands for files, each with a bounded amount of work. It runs
/// off the event loop.
public final class FileMaintenanceHandler {
  /// Part of the log's format.
  private static final int PAGE_PATHS = 500;

  private static final int PAGE_VERSIONS = 2000;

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
      case ClusterMetadataCommand.ExpirePaths(var paths, var at) ->
          paths.forEach(path -> writer.expire(path, at));
      case ClusterMetadataCommand.AdvanceFileScans(var at) -> {
        advanceReplicaCountScan(at);
        advanceExpiryScan();
      }
      case ClusterMetadataCommand.LoadFileRows rows -> load(rows);
    }
  }

  /// Expires a page of paths, for a leader of protocol 1.1.
  void expirePage(String after, Instant at) {
    reader
        .historyPaths(FileTable.HISTORY.after(after), FileTable.HISTORY.end())
        .limit(PAGE_PATHS)
        .toList()
        .forEach(path -> writer.expire(path, at));
  }

  void advanceReplicaCountScan(Instant at) throws ClusterException {
    var scan = files.replicaCountScan;
    if (scan.prefixes.isEmpty()) {
      return;
    }
    var page = reader.versionPaths(scan.afterId).limit(PAGE_VERSIONS).toList();
    var found = new TreeMap<Long, ReplicaCountScan.Demand>();
    page.forEach(
        version -> collect(found, reader.spans(version.getKey()), demand(version.getValue())));
    boolean isLast = page.size() < PAGE_VERSIONS;
    if (isLast) {
      collectUploads(found);
    }
    loop.run(() -> {
      found.forEach(scan::add);
      if (isLast) {
        new FileSegmentChangeHandler(tables, at).finishReplicaCountScan();
      } else {
        scan.afterId = page.getLast().getKey();
      }
    });
  }

  private void collectUploads(Map<Long, ReplicaCountScan.Demand> found) {
    files.uploads.forEach((id, row) ->
        reader
            .parts(id, 0)
            .forEach(part -> collect(found, reader.spans(part.id()), demand(row.upload.path()))));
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
    var rule = files.rule(path);
    int replicas = rule.redundancy().replicas();
    return new ReplicaCountScan.Demand(
        files.replicaCountScan.prefixes.contains(rule.prefix()) ? replicas : 0, replicas);
  }

  /// Visits the paths that have old versions, and in a bucket with lifecycle rules all paths.
  private void advanceExpiryScan() {
    var scan = files.expiryScans.firstEntry();
    if (scan == null) {
      return;
    }
    var prefix = scan.getKey();
    Function<FileTable, byte[]> from =
        table -> scan.getValue().isEmpty() ? table.key(prefix) : table.after(scan.getValue());
    var paths = new TreeSet<>(ClusterFilePaths.ORDER);
    reader
        .historyPaths(from.apply(FileTable.HISTORY), FileTable.HISTORY.end(prefix))
        .limit(PAGE_PATHS)
        .forEach(paths::add);
    if (files.properties.containsKey(S3PropertyKeys.LIFECYCLE + ClusterFilePaths.bucket(prefix))) {
      reader
          .rows(from.apply(FileTable.CURRENT), FileTable.CURRENT.end(prefix))
          .limit(PAGE_PATHS)
          .forEach(row -> paths.add(row.path()));
    }
    var page = paths.stream().limit(PAGE_PATHS).toList();
    page.forEach(writer::reindex);
    writer.onHeap(() -> {
      if (page.size() < PAGE_PATHS) {
        files.expiryScans.remove(prefix);
      } else {
        files.expiryScans.put(prefix, page.getLast());
      }
    });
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
