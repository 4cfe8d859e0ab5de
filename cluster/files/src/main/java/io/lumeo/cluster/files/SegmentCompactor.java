package io.lumeo.cluster.files;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Copies live spans out of sparse segments so that the masters can delete the segments. It is an
/// ordinary writer: each span moves in one command after its copy is flushed.
final class SegmentCompactor {
  private static final Logger LOG = System.getLogger(SegmentCompactor.class.getName());

  private final FileClientContext context;
  private final FileSegmentReader reader;
  private final Function<RedundancyPolicy, FileSegmentWriter> writers;

  SegmentCompactor(
      FileClientContext context,
      FileSegmentReader reader,
      Function<RedundancyPolicy, FileSegmentWriter> writers) {
    this.context = context;
    this.reader = reader;
    this.writers = writers;
  }

  /// Returns a segment to [#evacuate], or 0 if there is none.
  ///
  /// @param below see [ClusterFileRequest.ClaimSparseSegment]
  CompletableFuture<Long> claim(@Nullable Long below) {
    return context
        .callMaster(new ClusterFileRequest.ClaimSparseSegment(below))
        .thenApply(ClusterFileRequest.SegmentAssignment::segment);
  }

  /// Compacts one sparse segment. Returns false if there is none.
  CompletableFuture<Boolean> compactOne() {
    return claim(null)
        .thenCompose(segment ->
            segment == 0 ? completedFuture(false) : evacuate(segment).thenApply(_ -> true));
  }

  /// Moves all spans out of a segment, sparse or not, verifying their upload checksums. A span with
  /// no intact copy stays.
  CompletableFuture<Ack> evacuate(long segment) {
    var result = new CompletableFuture<Boolean>();
    compact(segment, 0, result);
    return result.thenApply(_ -> Ack.OK);
  }

  private void compact(long segment, int fromOffset, CompletableFuture<Boolean> result) {
    var moved =
        context
            .callMaster(new ClusterFileRequest.ListSpans(segment, fromOffset))
            .thenCompose(this::moveBatch);
    context
        .loop()
        .onComplete(
            moved,
            next -> {
              if (next == 0) {
                result.complete(true);
              } else {
                compact(segment, next, result);
              }
            },
            result::completeExceptionally);
  }

  /// Moves about one full span's worth of bytes concurrently. Returns the next offset, or 0 if
  /// there were no spans.
  private CompletableFuture<Integer> moveBatch(ClusterFileRequest.SpanPage page) {
    var moves = new ArrayList<CompletableFuture<Ack>>();
    int bytes = 0;
    int next = 0;
    for (var span : page.spans()) {
      if (bytes >= FileSpan.maxBytes(context.geometry())) {
        break;
      }
      bytes += span.lengthBytes();
      next = span.offset() + span.lengthBytes();
      moves.add(move(page, span));
    }
    int after = next;
    return ClusterFutures.all(moves).thenApply(_ -> after);
  }

  private CompletableFuture<Ack> move(ClusterFileRequest.SpanPage page, FileSpan span) {
    var chunks = ChecksummedFileChunk.of(page, span, 0, context.geometry());
    var reads = chunks.stream().map(reader::read).toList();
    var segment = chunks.getFirst().segment();
    var moved =
        ClusterFutures.all(reads)
            .thenCompose(_ -> context.compute(span.lengthBytes(), () -> join(span, reads)))
            .thenCompose(copy ->
                readHeader(span, segment)
                    .thenCompose(
                        header -> relocate(span, segment.redundancy(), copy, header.orElse(null))));
    return ClusterFutures.recover(moved, cause -> skip(span, cause));
  }

  private FileSpanData join(FileSpan span, List<CompletableFuture<Payload>> chunks) {
    var bytes = Payload.allocate(span.lengthBytes(), 0);
    long at = 0;
    for (var read : chunks) {
      var chunk = read.resultNow();
      chunk.moveTo(bytes.segment().asSlice(at));
      at += chunk.byteSize();
    }
    return FileSpanData.of(bytes, context.geometry());
  }

  /// Writes the data of a span to another segment, and points all its references there.
  CompletableFuture<Ack> relocate(
      FileSpan span, RedundancyPolicy policy, FileSpanData data, @Nullable FileSpanHeader header) {
    // A minimum that was lowered in an emergency must not apply to data that is already safe.
    var writer = writers.apply(policy.withCounts(ReplicaCounts.of(policy.replicas())));
    writer.avoid(span.segment());
    return writer
        .store(
            data,
            FileSegmentWriter.CommitOrder.UNORDERED,
            header,
            _ -> completedFuture(List.of()),
            to -> new ClusterFileChange.MoveSpan(span.segment(), span.offset(), to))
        .thenApply(_ -> Ack.OK);
  }

  /// A span keeps its named header, unless that would immediately make the next segment sparse.
  private CompletableFuture<Optional<FileSpanHeader>> readHeader(
      FileSpan span, FileSegment segment) {
    var geometry = context.geometry();
    int end = span.offset();
    if (!FileSpanHeader.isEnabled(geometry)
        || end < FileSpanHeader.HEAD_BYTES + FileSpanHeader.TAIL_BYTES) {
      return completedFuture(Optional.empty());
    }
    int maxBytes =
        Math.min(
            FileSpan.headerBytes(geometry) + span.lengthBytes() / 2, FileSpan.chunkBytes(geometry));
    long key = ReplicaLabel.key(FileSegment.volume(segment.id()));
    return reader
        .read(
            ChecksummedFileChunk.unverified(
                segment, end - FileSpanHeader.TAIL_BYTES, Integer.BYTES))
        .thenCompose(tail -> {
          int length = tail.moveToHeap().asByteBuffer().getInt();
          return length < FileSpanHeader.HEAD_BYTES || length > Math.min(end, maxBytes)
              ? completedFuture(Optional.empty())
              : reader
                  .read(ChecksummedFileChunk.unverified(segment, end - length, length))
                  .thenApply(bytes ->
                      FileSpanHeader.decode(
                              bytes.moveToHeap().toArray(JAVA_BYTE), key, end - length, geometry)
                          .filter(header -> !header.name().equals(UploadedFileOrPart.NONE))
                          .map(it ->
                              new FileSpanHeader(
                                  it.at(), it.name().asMoved(), it.etag(), it.spans())));
        });
  }

  /// A span that has been deleted needs no copy, and a damaged one must not hold up the others.
  private static CompletableFuture<Ack> skip(FileSpan span, ClusterException failure) {
    if (failure.code() == Code.DAMAGED) {
      LOG.log(
          Level.WARNING,
          () -> "cannot compact segment " + span.segment() + ": " + failure.getMessage());
    } else if (failure.code() != Code.NOT_FOUND) {
      return failedFuture(failure);
    }
    return completedFuture(Ack.OK);
  }
}
