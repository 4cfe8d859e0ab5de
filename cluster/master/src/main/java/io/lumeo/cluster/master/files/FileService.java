package io.lumeo.cluster.master.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.leader.StatusReport;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.repair.Coder;
import io.lumeo.cluster.master.repair.Mending;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.FileState;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Segment;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Handles file requests on the leader. Queries run after leadership is confirmed, so they see the
/// latest state.
public final class FileService {
  private interface Question<R> {
    R answer(FileState files) throws ClusterException;
  }

  private final Term term;
  private final SegmentOffers offers;
  private final FileCollector collector;
  private final Coder coder;
  private final Mending mending;

  public FileService(Term term, Coder coder, Mending mending) {
    this.term = term;
    this.coder = coder;
    this.mending = mending;
    offers = new SegmentOffers(term, mending);
    collector = new FileCollector(term, offers);
    if (!term.state().files().isEmpty()) {
      collector.start();
      coder.start();
    }
  }

  public CompletableFuture<? extends Record> handle(FileRequest<?> request) {
    collector.start();
    coder.start();
    return switch (request) {
      case FileRequest.Change(var id, var change) -> change(id, change);
      case FileRequest.Head(var path) -> read(files -> found(files.head(path)));
      case FileRequest.GetVersion(var id, _) -> read(files -> found(files.version(id)));
      case FileRequest.ListFiles(var query, _) -> read(files -> files.list(query));
      case FileRequest.Locate(var id, var position) -> locate(id, position);
      case FileRequest.GetUpload(var id, var after) -> read(files -> files.parts(id, after));
      case FileRequest.ListUploads page ->
          read(files -> new FileRequest.Uploads(files.uploads(page)));
      case FileRequest.ListRules _ -> read(files -> new FileRequest.Rules(files.rules()));
      case FileRequest.GetProperty(var key) ->
          read(files -> new FileRequest.Property(files.property(key).orElse(null)));
      case FileRequest.ListProperties page -> read(files -> files.properties(page));
      case FileRequest.GetTotals _ -> read(FileState::totals);
      case FileRequest.GetHealth(var id) ->
          read(files ->
              new FileHealthReport(files, mending)
                  .of(files.version(id).orElseThrow(() -> FileVersion.notFound(id))));
      case FileRequest.ListImpaired(var after) ->
          read(files -> new FileHealthReport(files, mending).impaired(after));
      case FileRequest.GetCoding _ ->
          read(_ -> term.state().stripes().status(StatusReport.tally(coder.waits())));
      case FileRequest.SealForCoding _ -> collector.sealForCoding();
      case FileRequest.MendFragment(var pid) -> mending.mendFragment(pid);
      case FileRequest.TakeSegment take -> offers.toWrite(take).thenApply(FileRequest.Taken::new);
      case FileRequest.BeginAppending(var id) -> read(files -> beginAppending(files, id));
      case FileRequest.KeepDrafts(var drafts) -> collector.keep(drafts);
      case FileRequest.Collect _ -> collector.now().thenCompose(_ -> read(FileState::totals));
      case FileRequest.TakeSparse _ -> completedFuture(new FileRequest.Taken(offers.toCompact()));
      case FileRequest.ListSpans(var id, var from) -> {
        offers.stillCompacted(id);
        yield read(files -> files.spans(id, from));
      }
    };
  }

  private CompletableFuture<FileRequest.Changed> change(long id, FileChange change) {
    var at = term.loop().now();
    return term.propose(new Command.ChangeFiles(id, change, at))
        .thenApply(applied -> {
          long made = applied.pids().getFirst();
          return new FileRequest.Changed(made, at, term.state().files().version(made).orElse(null));
        });
  }

  /// Skips the leadership check for known versions. Their data is immutable and readers verify it,
  /// so a stale location costs only a retry, whereas the check would add a round trip to every
  /// read.
  private CompletableFuture<FileRequest.Located> locate(long version, long position) {
    Question<FileRequest.Located> question = files -> files.locate(version, position);
    return term.state().files().version(version).isPresent() ? answer(question) : read(question);
  }

  private Segment beginAppending(FileState files, long id) throws ClusterException {
    offers.taken(id);
    return files
        .segment(id)
        .orElseThrow(
            () -> new ClusterException(Code.LEASE_LOST, "segment " + id + " has been deleted"));
  }

  private static FileRequest.Found found(Optional<FileVersion> version) {
    return new FileRequest.Found(version.orElse(null), false);
  }

  private <R> CompletableFuture<R> read(Question<R> question) {
    return term.confirm().thenCompose(_ -> answer(question));
  }

  private <R> CompletableFuture<R> answer(Question<R> question) {
    try {
      return completedFuture(question.answer(term.state().files()));
    } catch (ClusterException refusal) {
      return failedFuture(refusal);
    }
  }
}
