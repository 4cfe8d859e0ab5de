package io.lumeo.cluster.master.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.leader.ClusterStatusBuilder;
import io.lumeo.cluster.master.leader.LeaderTermContext;
import io.lumeo.cluster.master.repair.ErasureCodingScheduler;
import io.lumeo.cluster.master.repair.ReplicaRepairer;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.FileMetadataView;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.problem.RemedyAction;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Handles file requests on the leader. Queries run after leadership is confirmed, so they see the
/// latest state.
public final class FileRequestHandler {
  private interface StateQuery<R> {
    R execute(FileMetadataView files) throws ClusterException;
  }

  private final LeaderTermContext term;
  private final FileSegmentAllocator allocator;
  private final FileGarbageCollector collector;
  private final ErasureCodingScheduler erasureCoding;
  private final ReplicaRepairer repairer;

  public FileRequestHandler(
      LeaderTermContext term, ErasureCodingScheduler erasureCoding, ReplicaRepairer repairer) {
    this.term = term;
    this.erasureCoding = erasureCoding;
    this.repairer = repairer;
    allocator = new FileSegmentAllocator(term, repairer);
    collector = new FileGarbageCollector(term, allocator);
    if (!term.state().files().isEmpty()) {
      collector.start();
      erasureCoding.start();
    }
  }

  public CompletableFuture<? extends Record> handle(ClusterFileRequest<?> request) {
    collector.start();
    erasureCoding.start();
    return switch (request) {
      case ClusterFileRequest.ApplyChange(var id, var change) -> change(id, change);
      case ClusterFileRequest.Head(var path) -> read(files -> versionReply(files.head(path)));
      case ClusterFileRequest.Prefetch prefetch -> read(files -> prefetch(files, prefetch));
      case ClusterFileRequest.GetVersion(var id, _) ->
          read(files -> versionReply(files.version(id)));
      case ClusterFileRequest.ListFiles(var query, _) -> read(files -> files.list(query));
      case ClusterFileRequest.LocateSpans(var id, var position) -> locate(id, position);
      case ClusterFileRequest.GetUpload(var id, var after) -> read(files -> files.parts(id, after));
      case ClusterFileRequest.ListUploads page ->
          read(files -> new ClusterFileRequest.UploadPage(files.uploads(page)));
      case ClusterFileRequest.ListRules _ ->
          read(files -> new ClusterFileRequest.RuleList(files.rules()));
      case ClusterFileRequest.GetProperty(var key) ->
          read(files -> new ClusterFileRequest.PropertyValue(files.property(key).orElse(null)));
      case ClusterFileRequest.ListProperties page -> read(files -> files.properties(page));
      case ClusterFileRequest.GetTotals _ -> read(FileMetadataView::totals);
      case ClusterFileRequest.GetHealth(var id) ->
          read(files ->
              new FileHealthEvaluator(files, repairer)
                  .evaluate(files.version(id).orElseThrow(() -> FileVersion.notFound(id))));
      case ClusterFileRequest.ListUnhealthyFiles(var after) ->
          read(files -> new FileHealthEvaluator(files, repairer).listUnhealthy(after));
      case ClusterFileRequest.GetErasureCodingStatus _ ->
          read(_ ->
              term.state()
                  .stripes()
                  .status(ClusterStatusBuilder.countByReason(erasureCoding.waitReasons())));
      case ClusterFileRequest.SealForEncoding _ -> collector.sealForEncoding();
      case ClusterFileRequest.RepairFragment(var pid) -> repairer.repairFragment(pid);
      case ClusterFileRequest.AllocateSegment take ->
          allocator.allocateForWrite(take).thenApply(ClusterFileRequest.SegmentAssignment::new);
      case ClusterFileRequest.BeginAppend(var id) -> read(files -> beginAppend(files, id));
      case ClusterFileRequest.RenewPendingUploads(var pendingUploads) ->
          collector.renewUploads(pendingUploads);
      case ClusterFileRequest.Collect _ ->
          collector.collectNow().thenCompose(_ -> read(FileMetadataView::totals));
      case ClusterFileRequest.ClaimSparseSegment _ ->
          completedFuture(new ClusterFileRequest.SegmentAssignment(allocator.claimForCompaction()));
      case ClusterFileRequest.ListSpans(var id, var from) -> {
        allocator.renewCompactionClaim(id);
        yield read(files -> files.spans(id, from));
      }
    };
  }

  private CompletableFuture<ClusterFileRequest.ChangeReply> change(
      long id, ClusterFileChange change) {
    if (term.clock().isFarAhead() && term.state().files().startsComplianceRetention(change)) {
      return ClusterException.failure(
          ClusterException.Code.REFUSED,
          "cannot apply the bucket's default retention, which is irreversible: the leader's clock has jumped ahead",
          RemedyAction.ACCEPT_CLOCK
              .of()
              .withInstruction("correct it, or confirm it with '{command}'"));
    }
    var at = term.clock().timeOf(change);
    return term.propose(new ClusterMetadataCommand.ChangeFiles(id, change, at))
        .thenApply(applied -> {
          long createdId = applied.pids().getFirst();
          return new ClusterFileRequest.ChangeReply(
              createdId, at, term.state().files().version(createdId).orElse(null));
        });
  }

  /// Skips the leadership check for known versions. Their data is immutable and readers verify it,
  /// so a stale location costs only a retry, whereas the check would add a round trip to every
  /// read.
  private CompletableFuture<ClusterFileRequest.SpanPage> locate(long version, long position) {
    StateQuery<ClusterFileRequest.SpanPage> stateQuery = files -> files.locate(version, position);
    return term.state().files().version(version).isPresent()
        ? execute(stateQuery)
        : read(stateQuery);
  }

  private static ClusterFileRequest.PrefetchReply prefetch(
      FileMetadataView files, ClusterFileRequest.Prefetch request) throws ClusterException {
    var version = files.head(request.path()).orElse(null);
    return new ClusterFileRequest.PrefetchReply(
        version,
        version == null ? null : files.locate(version.id(), 0),
        files.rule(request.directory()),
        request.properties().stream()
            .limit(ClusterFileRequest.Prefetch.MAX_PROPERTIES)
            .map(key -> new ClusterFileRequest.PropertyValue(files.property(key).orElse(null)))
            .toList());
  }

  private FileSegment beginAppend(FileMetadataView files, long id) throws ClusterException {
    allocator.onAttached(id);
    return files
        .segment(id)
        .orElseThrow(
            () -> new ClusterException(Code.LEASE_LOST, "segment " + id + " has been deleted"));
  }

  private static ClusterFileRequest.VersionReply versionReply(Optional<FileVersion> version) {
    return new ClusterFileRequest.VersionReply(version.orElse(null), false);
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
