package io.lumeo.cluster.master.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.repair.ErasureCodingScheduler;
import io.lumeo.cluster.master.repair.ReplicaRepairer;
import io.lumeo.cluster.master.repair.WaitReasons;
import io.lumeo.cluster.master.term.ClusterClock;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.FileMetadataView;
import io.lumeo.cluster.metadata.FileNamespace;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import io.lumeo.problem.RemedyAction;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Handles file requests on the leader. Queries run after leadership is confirmed, so they see the
/// latest state.
public final class FileRequestHandler {
  private interface StateQuery<R> {
    R execute(FileMetadataView files) throws ClusterException;
  }

  private final LeaderTermContext term;
  private final ClusterClock clock;
  private final FileQueryRunner queries;
  private final FileSegmentAllocator allocator;
  private final FileGarbageCollector collector;
  private final ErasureCodingScheduler erasureCoding;
  private final ReplicaRepairer repairer;

  public FileRequestHandler(
      LeaderTermContext term,
      ClusterClock clock,
      ErasureCodingScheduler erasureCoding,
      ReplicaRepairer repairer) {
    this.term = term;
    this.clock = clock;
    this.erasureCoding = erasureCoding;
    this.repairer = repairer;
    allocator = new FileSegmentAllocator(term, clock, repairer::isLost);
    queries = new FileQueryRunner(term.loop(), term.state().namespace());
    collector = new FileGarbageCollector(term, clock, allocator, queries);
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
      case ClusterFileRequest.Head(var path) -> query(files -> versionReply(files.head(path)));
      case ClusterFileRequest.Prefetch prefetch -> prefetch(prefetch);
      case ClusterFileRequest.GetVersion(var id, _) ->
          query(files -> versionReply(files.version(id)));
      case ClusterFileRequest.ListFiles(var query, _) -> query(files -> files.list(query));
      case ClusterFileRequest.LocateSpans(var id, var position) -> locate(id, position);
      case ClusterFileRequest.GetUpload(var id, var after) ->
          query(files -> files.parts(id, after))
              .thenApply(parts ->
                  new ClusterFileRequest.UploadPartPage(files().upload(id).orElse(null), parts));
      case ClusterFileRequest.ListUploads page ->
          read(files -> new ClusterFileRequest.UploadPage(files.uploads(page)));
      case ClusterFileRequest.ListRules _ ->
          read(files -> new ClusterFileRequest.RuleList(files.rules()));
      case ClusterFileRequest.GetProperty(var key) ->
          read(files -> new ClusterFileRequest.PropertyValue(files.property(key).orElse(null)));
      case ClusterFileRequest.ListProperties page -> read(files -> files.properties(page));
      case ClusterFileRequest.GetTotals _ -> read(FileMetadataView::totals);
      case ClusterFileRequest.GetHealth(var id) ->
          query(files -> files.usage(id - 1, 1).stream().filter(it -> it.id() == id).findAny())
              .thenCompose(usage ->
                  execute(files ->
                      new FileHealthEvaluator(files, repairer::isLost)
                          .evaluate(usage.orElseThrow(() -> FileVersion.notFound(id)))));
      case ClusterFileRequest.ListUnhealthyFiles(var after) ->
          query(files -> files.usage(after, FileHealthEvaluator.VERSIONS_PER_PAGE))
              .thenApply(
                  page -> new FileHealthEvaluator(files(), repairer::isLost).listUnhealthy(page));
      case ClusterFileRequest.GetErasureCodingStatus _ ->
          read(_ -> term.state().stripes().status(WaitReasons.count(erasureCoding.waitReasons())));
      case ClusterFileRequest.SealForEncoding _ -> collector.sealForEncoding();
      case ClusterFileRequest.RepairFragment(var pid) -> repairer.repairFragment(pid);
      case ClusterFileRequest.AllocateSegment take ->
          allocator.allocateForWrite(take).thenApply(ClusterFileRequest.SegmentAssignment::new);
      case ClusterFileRequest.BeginAppend(var id) -> read(files -> beginAppend(files, id));
      case ClusterFileRequest.RenewPendingUploads(var pendingUploads) ->
          collector.renewUploads(pendingUploads);
      case ClusterFileRequest.GetWriteCapacity _ ->
          read(_ ->
              new ClusterFileRequest.WriteCapacity(
                  term.state().nodesInService(),
                  FileSpacePolicy.problem(term.state()).isPresent()));
      case ClusterFileRequest.ReportDownloads report -> collector.onReport(report);
      case ClusterFileRequest.Collect _ ->
          collector.collectNow().thenCompose(_ -> read(FileMetadataView::totals));
      case ClusterFileRequest.ClaimSparseSegment(var below) ->
          allocator.claimForCompaction(below).thenApply(ClusterFileRequest.SegmentAssignment::new);
      case ClusterFileRequest.ListSpans(var id, var from) -> {
        allocator.renewCompactionClaim(id);
        yield query(files -> files.spans(id, from))
            .thenApply(spans ->
                files()
                    .withSegments(spans)
                    .orElse(new ClusterFileRequest.SpanPage(0, List.of(), List.of())));
      }
    };
  }

  private CompletableFuture<ClusterFileRequest.ChangeReply> change(
      long id, ClusterFileChange change) {
    if (clock.isFarAhead() && term.state().files().startsComplianceRetention(change)) {
      return ClusterException.failure(
          ClusterException.Code.REFUSED,
          "cannot apply the bucket's default retention, which is irreversible: the leader's clock has jumped ahead",
          RemedyAction.ACCEPT_CLOCK
              .of()
              .withInstruction("correct it, or confirm it with '{command}'"));
    }
    if (collector.isDiskNearlyFull()
        && term.state()
                .memory()
                .growthBytes(new ClusterMetadataCommand.ChangeFiles(id, change, Instant.EPOCH))
            > 0) {
      return ClusterException.failure(
          Code.NO_SPACE,
          "the metadata disk of master %s is nearly full; free or add space on every master, or permanently delete files"
              .formatted(term.log().status().self()));
    }
    var at = clock.timeOf(change);
    return term.propose(new ClusterMetadataCommand.ChangeFiles(id, change, at))
        .thenApply(applied ->
            new ClusterFileRequest.ChangeReply(
                applied.pid(),
                at,
                applied.file(),
                bucketOf(applied.file()),
                allocator.onCommitted(change) ? true : null));
  }

  private ClusterFileRequest.@Nullable BucketState bucketOf(@Nullable FileVersion file) {
    if (file == null || !file.path().contains("/")) {
      return null;
    }
    var name = file.path().substring(0, file.path().indexOf('/'));
    var versioning = files().property(S3PropertyKeys.VERSIONING + name).orElse(null);
    return new ClusterFileRequest.BucketState(
        name, files().rule(name + "/"), new ClusterFileRequest.PropertyValue(versioning));
  }

  /// Skips the leadership check for known versions. Their data is immutable and readers verify it,
  /// so a stale location costs only a retry, whereas the check would add a round trip to every
  /// read.
  private CompletableFuture<ClusterFileRequest.SpanPage> locate(long version, long position) {
    return queries
        .run(files -> files.locate(version, position))
        .thenCompose(found ->
            found.isPresent()
                ? completedFuture(found)
                : query(files -> files.locate(version, position)))
        .thenCompose(found ->
            found.isEmpty()
                ? failedFuture(FileVersion.notFound(version))
                : files()
                    .withSegments(found.get())
                    .map(CompletableFuture::completedFuture)
                    .orElseGet(() -> locate(version, position)));
  }

  /// Starts again if compaction has removed a segment in between.
  private CompletableFuture<ClusterFileRequest.PrefetchReply> prefetch(
      ClusterFileRequest.Prefetch request) {
    return query(files -> files.locateHead(request.path()))
        .thenCompose(head -> {
          var spans = head.flatMap(found -> files().withSegments(found.spans()));
          return head.isPresent() && spans.isEmpty()
              ? prefetch(request)
              : completedFuture(
                  prefetchReply(
                      request,
                      head.map(FileNamespace.LocatedVersion::version).orElse(null),
                      spans.orElse(null)));
        });
  }

  private ClusterFileRequest.PrefetchReply prefetchReply(
      ClusterFileRequest.Prefetch request,
      @Nullable FileVersion version,
      ClusterFileRequest.@Nullable SpanPage spans) {
    var files = files();
    return new ClusterFileRequest.PrefetchReply(
        version,
        spans,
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

  private FileMetadataView files() {
    return term.state().files();
  }

  private <R> CompletableFuture<R> query(Function<FileNamespace, R> query) {
    return term.confirmLeadership().thenCompose(_ -> queries.run(query));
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
