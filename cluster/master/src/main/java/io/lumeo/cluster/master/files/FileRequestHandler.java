package io.lumeo.cluster.master.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.leader.ClusterStatusBuilder;
import io.lumeo.cluster.master.leader.LeaderTerm;
import io.lumeo.cluster.master.repair.ErasureCodingScheduler;
import io.lumeo.cluster.master.repair.ReplicaRepairer;
import io.lumeo.cluster.metadata.FileMetadataView;
import io.lumeo.cluster.metadata.MetadataCommand;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileVersion;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Handles file requests on the leader. Queries run after leadership is confirmed, so they see the
/// latest state.
public final class FileRequestHandler {
  private interface StateQuery<R> {
    R execute(FileMetadataView files) throws ClusterException;
  }

  private final LeaderTerm term;
  private final SegmentAllocator allocator;
  private final FileGarbageCollector collector;
  private final ErasureCodingScheduler erasureCoding;
  private final ReplicaRepairer repairer;

  public FileRequestHandler(
      LeaderTerm term, ErasureCodingScheduler erasureCoding, ReplicaRepairer repairer) {
    this.term = term;
    this.erasureCoding = erasureCoding;
    this.repairer = repairer;
    allocator = new SegmentAllocator(term, repairer);
    collector = new FileGarbageCollector(term, allocator);
    if (!term.state().files().isEmpty()) {
      collector.start();
      erasureCoding.start();
    }
  }

  public CompletableFuture<? extends Record> handle(FileRequest<?> request) {
    collector.start();
    erasureCoding.start();
    return switch (request) {
      case FileRequest.ApplyChange(var id, var change) -> change(id, change);
      case FileRequest.Head(var path) -> read(files -> versionReply(files.head(path)));
      case FileRequest.GetVersion(var id, _) -> read(files -> versionReply(files.version(id)));
      case FileRequest.ListFiles(var query, _) -> read(files -> files.list(query));
      case FileRequest.LocateSpans(var id, var position) -> locate(id, position);
      case FileRequest.GetUpload(var id, var after) -> read(files -> files.parts(id, after));
      case FileRequest.ListUploads page ->
          read(files -> new FileRequest.UploadPage(files.uploads(page)));
      case FileRequest.ListRules _ -> read(files -> new FileRequest.RuleList(files.rules()));
      case FileRequest.GetProperty(var key) ->
          read(files -> new FileRequest.PropertyValue(files.property(key).orElse(null)));
      case FileRequest.ListProperties page -> read(files -> files.properties(page));
      case FileRequest.GetTotals _ -> read(FileMetadataView::totals);
      case FileRequest.GetHealth(var id) ->
          read(files ->
              new FileHealthEvaluator(files, repairer)
                  .evaluate(files.version(id).orElseThrow(() -> FileVersion.notFound(id))));
      case FileRequest.ListUnhealthyFiles(var after) ->
          read(files -> new FileHealthEvaluator(files, repairer).listUnhealthy(after));
      case FileRequest.GetErasureCodingStatus _ ->
          read(_ ->
              term.state()
                  .stripes()
                  .status(ClusterStatusBuilder.countByReason(erasureCoding.waitReasons())));
      case FileRequest.SealForEncoding _ -> collector.sealForEncoding();
      case FileRequest.RepairFragment(var pid) -> repairer.repairFragment(pid);
      case FileRequest.AllocateSegment take ->
          allocator.allocateForWrite(take).thenApply(FileRequest.SegmentAssignment::new);
      case FileRequest.BeginAppend(var id) -> read(files -> beginAppend(files, id));
      case FileRequest.RenewPendingUploads(var pendingUploads) ->
          collector.renewUploads(pendingUploads);
      case FileRequest.Collect _ ->
          collector.collectNow().thenCompose(_ -> read(FileMetadataView::totals));
      case FileRequest.ClaimSparseSegment _ ->
          completedFuture(new FileRequest.SegmentAssignment(allocator.claimForCompaction()));
      case FileRequest.ListSpans(var id, var from) -> {
        allocator.renewCompactionClaim(id);
        yield read(files -> files.spans(id, from));
      }
    };
  }

  private CompletableFuture<FileRequest.ChangeReply> change(long id, FileChange change) {
    var at = term.loop().now();
    return term.propose(new MetadataCommand.ChangeFiles(id, change, at))
        .thenApply(applied -> {
          long createdId = applied.pids().getFirst();
          return new FileRequest.ChangeReply(
              createdId, at, term.state().files().version(createdId).orElse(null));
        });
  }

  /// Skips the leadership check for known versions. Their data is immutable and readers verify it,
  /// so a stale location costs only a retry, whereas the check would add a round trip to every
  /// read.
  private CompletableFuture<FileRequest.SpanPage> locate(long version, long position) {
    StateQuery<FileRequest.SpanPage> stateQuery = files -> files.locate(version, position);
    return term.state().files().version(version).isPresent()
        ? execute(stateQuery)
        : read(stateQuery);
  }

  private FileSegment beginAppend(FileMetadataView files, long id) throws ClusterException {
    allocator.onAttached(id);
    return files
        .segment(id)
        .orElseThrow(
            () -> new ClusterException(Code.LEASE_LOST, "segment " + id + " has been deleted"));
  }

  private static FileRequest.VersionReply versionReply(Optional<FileVersion> version) {
    return new FileRequest.VersionReply(version.orElse(null), false);
  }

  private <R> CompletableFuture<R> read(StateQuery<R> stateQuery) {
    return term.confirmLeadership().thenCompose(_ -> execute(stateQuery));
  }

  private <R> CompletableFuture<R> execute(StateQuery<R> stateQuery) {
    try {
      return completedFuture(stateQuery.execute(term.state().files()));
    } catch (ClusterException refusal) {
      return failedFuture(refusal);
    }
  }
}
