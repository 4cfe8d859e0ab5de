package io.lumeo.cluster.files;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The data of a file or part that is being uploaded. It is invisible until [#finish]; if the
/// writer dies first, the masters discard it.
///
/// Calls may be pipelined: a span is sent while the previous one is flushed, and spans commit in
/// order. After one call fails, all later calls fail.
///
/// Confined to the loop of its [AsyncFileClient].
public final class PendingUpload {
  private final FileClientContext context;
  private final Function<RedundancyPolicy, FileSegmentWriter> writers;
  private final Supplier<CompletableFuture<DirectoryStorageRule>> rule;
  private final long id;

  private CompletableFuture<Ack> lastWritten = completedFuture(Ack.OK);
  private CompletableFuture<?> lastCommitted = completedFuture(Ack.OK);

  /// Where each span was written last.
  private final SortedMap<Integer, FileSpan> locations = new TreeMap<>();

  private int spans;
  private boolean begun;
  private boolean ended;

  PendingUpload(
      FileClientContext context,
      Function<RedundancyPolicy, FileSegmentWriter> writers,
      Supplier<CompletableFuture<DirectoryStorageRule>> rule) {
    this.rule = rule;
    this.context = context;
    this.writers = writers;
    this.id =
        ClusterFileChange.AppendSpan.uploadId(context.uniqueNumber(), context.outages().waits());
  }

  /// Appends at least one byte. After a failure the upload must be discarded.
  public CompletableFuture<ClusterFileRequest.ChangeReply> append(
      FileSpanData data, RedundancyPolicy redundancy) {
    if (!begun) {
      begun = true;
      scheduleRenewal();
    }
    int index = spans++;
    return store(
        data,
        redundancy,
        () -> null,
        written -> {
          locations.put(index, written.span());
          return new ClusterFileChange.AppendSpan(id, index, written);
        });
  }

  /// Appends the last bytes, if any, and commits the change that publishes the data. After a
  /// failure the upload must be discarded.
  public CompletableFuture<ClusterFileRequest.ChangeReply> finish(
      FileSpanData data,
      RedundancyPolicy redundancy,
      String etag,
      Function<ClusterFileChange.UploadContent, ClusterFileChange> change) {
    return finish(data, redundancy, etag, UploadedFileOrPart.NONE, change);
  }

  /// Finishes the upload and records `name` in the last span's header.
  CompletableFuture<ClusterFileRequest.ChangeReply> finish(
      FileSpanData data,
      RedundancyPolicy redundancy,
      String etag,
      UploadedFileOrPart name,
      Function<ClusterFileChange.UploadContent, ClusterFileChange> change) {
    boolean named = !name.equals(UploadedFileOrPart.NONE);
    if (named) {
      // The header lists the other spans, whose locations are known once they are committed.
      lastWritten = lastCommitted.thenApply(_ -> Ack.OK);
    }
    var changed =
        data.lengthBytes() == 0
            ? lastCommitted.thenCompose(_ ->
                context.change(
                    change.apply(new ClusterFileChange.UploadContent(id, spans, null, etag))))
            : store(
                data,
                redundancy,
                () -> named ? header(name, etag, data) : null,
                written ->
                    change.apply(new ClusterFileChange.UploadContent(id, spans, written, etag)));
    return ClusterFutures.andFinally(changed, () -> ended = true);
  }

  /// Discards the upload; other calls may be in progress. If this fails or loses a race, the
  /// masters discard the upload when it expires.
  public CompletableFuture<Ack> discard() {
    ended = true;
    return begun
        ? context.change(new ClusterFileChange.DiscardPendingUpload(id)).thenApply(_ -> Ack.OK)
        : completedFuture(Ack.OK);
  }

  private FileSpanHeader header(UploadedFileOrPart name, String etag, FileSpanData last) {
    var all = new ArrayList<>(locations.values());
    all.add(new FileSpan(0, 0, last.lengthBytes(), last.checksums()));
    return new FileSpanHeader(context.loop().now(), name, etag, all);
  }

  private CompletableFuture<ClusterFileRequest.ChangeReply> store(
      FileSpanData data,
      RedundancyPolicy redundancy,
      Supplier<@Nullable FileSpanHeader> header,
      Function<ClusterFileChange.WrittenSpan, ClusterFileChange> change) {
    var written = new CompletableFuture<Ack>();
    var order = new FileSegmentWriter.CommitOrder(lastCommitted, () -> written.complete(Ack.OK));
    var committed =
        lastWritten.thenCompose(_ ->
            writers.apply(redundancy).store(data, order, header.get(), this::remedies, change));
    // If it fails before it is written, the next is not even begun.
    context
        .loop()
        .onComplete(committed, _ -> written.complete(Ack.OK), written::completeExceptionally);
    lastWritten = written;
    lastCommitted = committed;
    return committed;
  }

  private CompletableFuture<List<Remedy>> remedies(int datanodes) {
    var start =
        RemedyAction.SHOW_CLUSTER
            .of()
            .withInstruction("add a datanode, or start those that '{command}' shows as down");
    return datanodes == 0
        ? completedFuture(List.of(start))
        : rule.get()
            .thenApply(it ->
                List.of(
                    start,
                    RemedyAction.SET_DIRECTORY_MIN_REPLICAS
                        .of("/" + it.prefix(), datanodes)
                        .withInstruction(
                            "to write with less redundancy until then, run '{command}'")));
  }

  /// A lost renewal is harmless: many more follow before the upload expires.
  private void scheduleRenewal() {
    context
        .loop()
        .schedule(
            context.timings().lease(),
            () -> {
              if (!ended) {
                context.ignoreResult(
                    context.tryMaster(new ClusterFileRequest.RenewPendingUploads(List.of(id))));
                scheduleRenewal();
              }
            });
  }
}
