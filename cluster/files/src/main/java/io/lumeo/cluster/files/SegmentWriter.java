package io.lumeo.cluster.files;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.gateway.AttachedVolume;
import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.files.Redundancy;
import io.lumeo.cluster.protocol.files.Segment;
import io.lumeo.cluster.protocol.files.Span;
import io.lumeo.problem.RemedyAction;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Appends the spans of concurrent uploads to segments of one [Redundancy]. It keeps one segment
/// attached, allocates another when that is full or fails, and releases it when idle.
final class SegmentWriter {
  /// How many segments a span is tried in.
  private static final int ATTEMPTS = 4;

  /// A segment whose volume is attached.
  private static final class Held {
    final long id;
    final AttachedVolume volume;
    long endBytes;

    /// Spans that are not committed yet. The lease is kept for them: it keeps the segment unsealed.
    int pending;

    boolean retired;

    /// Whether a span had to go elsewhere. Its write may never end, and a flush with it.
    boolean failed;

    /// Whether a span was stored since the last idle check.
    boolean used;

    Held(long id, AttachedVolume volume, long endBytes) {
      this.id = id;
      this.volume = volume;
      this.endBytes = endBytes;
    }
  }

  /// Orders a span within its upload.
  ///
  /// @param earlier must succeed before the span is committed
  /// @param whenWritten runs when the replicas have the span and the flush is requested
  record Turn(CompletableFuture<?> earlier, Runnable whenWritten) {
    static final Turn ALONE = new Turn(completedFuture(Done.DONE), () -> {});
  }

  private final Surroundings around;
  private final Gateway gateway;
  private final Redundancy redundancy;

  /// Until they are detached. A second attachment would share the epoch of the first, and so could
  /// write over spans that may yet be committed.
  private final Map<Long, CompletableFuture<Done>> attached = new TreeMap<>();

  private @Nullable Held current;
  private CompletableFuture<Done> taking = completedFuture(Done.DONE);
  private long failedSegment;
  private long avoided;

  SegmentWriter(Surroundings around, Gateway gateway, Redundancy redundancy) {
    this.around = around;
    this.gateway = gateway;
    this.redundancy = redundancy;
  }

  /// Writes and flushes a span, then commits the change that refers to it.
  ///
  /// @param bytes on the heap, at most [Span#maxBytes]; must not be modified
  /// @param named the header to write if the span ends a file or part
  CompletableFuture<FileRequest.Changed> store(
      MemorySegment bytes,
      List<Integer> checksums,
      Turn turn,
      @Nullable Note named,
      Function<FileChange.Written, FileChange> change) {
    return new Storing(bytes, checksums, turn, noteFor(bytes, checksums, named), change).begin();
  }

  /// Releases the segment so that another writer can append to it.
  CompletableFuture<Done> release() {
    if (current != null) {
      retire(current);
    }
    return Surroundings.all(List.copyOf(attached.values()));
  }

  /// Puts the next spans into another segment than this one.
  void avoid(long segment) {
    avoided = segment;
    if (current != null && current.id == segment) {
      retire(current);
    }
  }

  /// A full span omits the header if possible, so that it is block-aligned.
  private @Nullable Note noteFor(
      MemorySegment bytes, List<Integer> checksums, @Nullable Note named) {
    int maxBytes = Span.maxBytes(around.geometry());
    if (!Note.areKept(around.geometry())) {
      return null;
    } else if (named != null && named.sizeBytes() <= maxBytes) {
      return named;
    }
    return bytes.byteSize() == maxBytes && !Note.isMimickedIn(bytes)
        ? null
        : Note.nameless((int) bytes.byteSize(), checksums);
  }

  /// An in-progress write of one span.
  private final class Storing {
    private final MemorySegment bytes;
    private final List<Integer> checksums;
    private final Turn turn;
    private final Function<FileChange.Written, FileChange> change;
    private final @Nullable Note note;
    private final int noteBytes;
    private int failures;

    Storing(
        MemorySegment bytes,
        List<Integer> checksums,
        Turn turn,
        @Nullable Note note,
        Function<FileChange.Written, FileChange> change) {
      this.bytes = bytes;
      this.checksums = checksums;
      this.turn = turn;
      this.change = change;
      this.note = note;
      noteBytes = note == null ? 0 : note.sizeBytes();
    }

    CompletableFuture<FileRequest.Changed> begin() {
      var held = current;
      if (held == null) {
        if (taking.isDone()) {
          taking = take();
        }
        return around.either(taking, this::begin, this::again);
      }
      int offset = offsetIn(held);
      if (offset + bytes.byteSize() > around.geometry().extentBytes()) {
        retire(held);
        return begin();
      }
      held.endBytes = offset + bytes.byteSize();
      held.pending++;
      return Surroundings.andFinally(
          around.either(
              write(held, offset),
              () -> turn.earlier().thenCompose(_ -> commit(held, offset)),
              failure -> elsewhere(held, failure)),
          () -> finished(held));
    }

    /// The spans of large files begin at a block, so that datanodes write whole ones.
    private int offsetIn(Held held) {
      if (note != null) {
        return (int) Math.ceilDiv(held.endBytes, Note.ALIGNMENT) * Note.ALIGNMENT + noteBytes;
      }
      long unit =
          bytes.byteSize() == Span.maxBytes(around.geometry()) ? around.geometry().blockBytes() : 1;
      return Math.toIntExact(Math.ceilDiv(held.endBytes, unit) * unit);
    }

    private CompletableFuture<Done> write(Held held, int offset) {
      boolean small = checksums.size() == 1;
      var written = held.volume.write(offset - noteBytes, withNote(held, offset), small);
      return around.within(
          around.timings().lease().multipliedBy(20),
          "timed out writing to the datanodes; see %s"
              .formatted(RemedyAction.SHOW_CLUSTER.of().command()),
          small ? written : written.thenCompose(_ -> flush(held)));
    }

    /// In this order, or the flush would wait behind the next span's bytes.
    private CompletableFuture<Done> flush(Held held) {
      var flushed = held.volume.flush();
      turn.whenWritten().run();
      return flushed;
    }

    private MemorySegment withNote(Held held, int offset) {
      if (note == null) {
        return bytes;
      }
      var encoded = note.encode(ReplicaLabel.key(Segment.volume(held.id)), offset - noteBytes);
      var both = MemorySegment.ofArray(Arrays.copyOf(encoded, noteBytes + (int) bytes.byteSize()));
      both.asSlice(noteBytes).copyFrom(bytes);
      return both;
    }

    private CompletableFuture<FileRequest.Changed> commit(Held held, int offset) {
      var span = new Span(held.id, offset, (int) bytes.byteSize(), checksums);
      var written = new FileChange.Written(span, held.volume.lease().epoch());
      return Surroundings.recover(
          around.change(change.apply(written)),
          failure ->
              failure.code() == Code.LEASE_LOST ? elsewhere(held, failure) : failedFuture(failure));
    }

    private CompletableFuture<FileRequest.Changed> elsewhere(Held held, ClusterException failure) {
      failedSegment = held.id;
      held.failed = true;
      retire(held);
      return again(failure);
    }

    /// Masters that do not answer have been waited for already.
    private CompletableFuture<FileRequest.Changed> again(ClusterException failure) {
      failures += failure.code() == Code.UNREACHABLE || failure.code() == Code.NOT_LEADER ? 2 : 1;
      if (failures < ATTEMPTS) {
        return begin();
      }
      // To a caller NOT_FOUND would mean the file or the upload, and STALE its precondition.
      return ClusterException.failure(
          failure.code() == Code.NO_SPACE ? Code.NO_SPACE : Code.FAILED,
          "cannot write file data: " + failure.getMessage());
    }
  }

  private CompletableFuture<Done> take() {
    var avoid = new ArrayList<>(attached.keySet());
    avoid.add(failedSegment);
    avoid.add(avoided);
    return around
        .ask(new FileRequest.TakeSegment(redundancy, avoid))
        .thenCompose(taken ->
            gateway
                .attachAsync(Segment.volume(taken.segment()))
                .thenCompose(volume -> hold(taken.segment(), volume)));
  }

  /// Fetches the segment's end under the lease, when no earlier writer can change it.
  private CompletableFuture<Done> hold(long id, AttachedVolume volume) {
    attached.put(id, new CompletableFuture<>());
    var asked =
        volume.isReadOnly()
            ? ClusterException.<Segment>failure(Code.LEASE_LOST, "segment " + id + " is sealed")
            : around.ask(new FileRequest.BeginAppending(id));
    return Surroundings.recover(
        asked.thenApply(segment -> {
          current = new Held(id, volume, segment.endBytes());
          retireWhenIdle(current);
          return Done.DONE;
        }),
        failure -> {
          forget(id, volume.detach());
          return failedFuture(failure);
        });
  }

  private void retireWhenIdle(Held held) {
    held.used = false;
    around
        .loop()
        .schedule(
            around.timings().scan(),
            () -> {
              if (held.pending == 0 && !held.used) {
                retire(held);
              } else if (!held.retired) {
                retireWhenIdle(held);
              }
            });
  }

  private void retire(Held held) {
    if (!held.retired) {
      held.retired = true;
      current = null;
      detachIfDone(held);
    }
  }

  private void finished(Held held) {
    held.pending--;
    held.used = true;
    detachIfDone(held);
  }

  private void detachIfDone(Held held) {
    if (held.retired && held.pending == 0) {
      forget(held.id, held.failed ? held.volume.abandon() : held.volume.detach());
    }
  }

  /// If `detached` fails the lease has ended, which is all that was wanted.
  private void forget(long id, CompletableFuture<Done> detached) {
    around.background(
        Surroundings.andFinally(
            detached, () -> requireNonNull(attached.remove(id)).complete(Done.DONE)));
  }
}
