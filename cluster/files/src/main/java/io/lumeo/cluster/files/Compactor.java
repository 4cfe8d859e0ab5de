package io.lumeo.cluster.files;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.files.Redundancy;
import io.lumeo.cluster.protocol.files.Segment;
import io.lumeo.cluster.protocol.files.Span;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Copies live spans out of sparse segments so that the masters can delete the segments. It is an
/// ordinary writer: each span moves in one command after its copy is flushed.
final class Compactor {
  private static final Logger LOG = System.getLogger(Compactor.class.getName());

  private final Surroundings around;
  private final SegmentReader reader;
  private final Function<Redundancy, SegmentWriter> writers;

  Compactor(
      Surroundings around, SegmentReader reader, Function<Redundancy, SegmentWriter> writers) {
    this.around = around;
    this.reader = reader;
    this.writers = writers;
  }

  /// Compacts one sparse segment. Returns false if there is none.
  CompletableFuture<Boolean> compactOne() {
    return around
        .ask(new FileRequest.TakeSparse())
        .thenCompose(taken -> {
          var result = new CompletableFuture<Boolean>();
          if (taken.segment() == 0) {
            result.complete(false);
          } else {
            compact(taken.segment(), 0, result);
          }
          return result;
        });
  }

  /// Moves all spans out of a segment, sparse or not, verifying their upload checksums. A span with
  /// no intact copy stays.
  CompletableFuture<Done> evacuate(long segment) {
    var result = new CompletableFuture<Boolean>();
    compact(segment, 0, result);
    return result.thenApply(_ -> Done.DONE);
  }

  private void compact(long segment, int fromOffset, CompletableFuture<Boolean> result) {
    var moved =
        around.ask(new FileRequest.ListSpans(segment, fromOffset)).thenCompose(this::moveSome);
    around
        .loop()
        .when(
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
  private CompletableFuture<Integer> moveSome(FileRequest.Located page) {
    var moves = new ArrayList<CompletableFuture<Done>>();
    int bytes = 0;
    int next = 0;
    for (var span : page.spans()) {
      if (bytes >= Span.maxBytes(around.geometry())) {
        break;
      }
      bytes += span.lengthBytes();
      next = span.offset() + span.lengthBytes();
      moves.add(move(page, span));
    }
    int after = next;
    return Surroundings.all(moves).thenApply(_ -> after);
  }

  private CompletableFuture<Done> move(FileRequest.Located page, Span span) {
    var copy = MemorySegment.ofArray(new byte[span.lengthBytes()]);
    var chunks = Chunk.of(page, span, 0, around.geometry());
    var reads =
        chunks.stream()
            .map(chunk -> reader.read(chunk).thenApply(copy.asSlice(chunk.position())::copyFrom))
            .toList();
    var writer = writers.apply(chunks.getFirst().segment().redundancy());
    writer.avoid(span.segment());
    var moved =
        Surroundings.all(reads)
            .thenCompose(_ -> noteBefore(span, chunks.getFirst().segment()))
            .thenCompose(note ->
                writer.store(
                    copy,
                    span.checksums(),
                    SegmentWriter.Turn.ALONE,
                    note.orElse(null),
                    to -> new FileChange.MoveSpan(span.segment(), span.offset(), to)));
    return Surroundings.recover(moved.thenApply(_ -> Done.DONE), why -> skip(span, why));
  }

  /// A span keeps its named header, unless that would immediately make the next segment sparse.
  private CompletableFuture<Optional<Note>> noteBefore(Span span, Segment segment) {
    var geometry = around.geometry();
    int end = span.offset();
    if (!Note.areKept(geometry) || end < Note.HEAD_BYTES + Note.TAIL_BYTES) {
      return completedFuture(Optional.empty());
    }
    int most =
        Math.min(Span.noteBytes(geometry) + span.lengthBytes() / 2, Span.chunkBytes(geometry));
    long key = ReplicaLabel.key(Segment.volume(segment.id()));
    return reader
        .read(Chunk.unproved(segment, end - Note.TAIL_BYTES, Integer.BYTES))
        .thenCompose(tail -> {
          int length = tail.asByteBuffer().getInt();
          return length < Note.HEAD_BYTES || length > Math.min(end, most)
              ? completedFuture(Optional.empty())
              : reader
                  .read(Chunk.unproved(segment, end - length, length))
                  .thenApply(bytes ->
                      Note.decode(bytes.toArray(JAVA_BYTE), key, end - length, geometry)
                          .filter(note -> !note.name().equals(FileName.NONE))
                          .map(it -> new Note(it.at(), it.name().moved(), it.etag(), it.spans())));
        });
  }

  /// A span that has been deleted needs no copy, and a damaged one must not hold up the others.
  private static CompletableFuture<Done> skip(Span span, ClusterException failure) {
    if (failure.code() == Code.DAMAGED) {
      LOG.log(Level.WARNING, () -> "cannot compact segment " + span.segment() + ": " + failure.getMessage());
    } else if (failure.code() != Code.NOT_FOUND) {
      return failedFuture(failure);
    }
    return completedFuture(Done.DONE);
  }
}
