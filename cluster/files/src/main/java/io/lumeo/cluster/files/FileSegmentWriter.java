package io.lumeo.cluster.files;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.gateway.AttachedVolume;
import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/// Appends the spans of concurrent uploads to segments of one [RedundancyPolicy]. It keeps one
/// segment attached, allocates another when that is full or fails, and releases it when idle.
final class FileSegmentWriter {
  /// How many segments a span is tried in.
  private static final int MAX_ATTEMPTS = 4;

  /// A segment whose volume is attached.
  private static final class OpenSegment {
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

    OpenSegment(long id, AttachedVolume volume, long endBytes) {
      this.id = id;
      this.volume = volume;
      this.endBytes = endBytes;
    }
  }

  /// Orders a span within its upload.
  ///
  /// @param earlier must succeed before the span is committed
  /// @param whenWritten runs when the replicas have the span and the flush is requested
  record CommitOrder(CompletableFuture<?> earlier, Runnable whenWritten) {
    static final CommitOrder UNORDERED = new CommitOrder(completedFuture(Ack.OK), () -> {});
  }

  private final FileClientContext context;
  private final Gateway gateway;
  private final RedundancyPolicy redundancy;
  private final boolean forCompaction;

  /// Of all writers of the gateway, until they are detached. A second attachment would share the
  /// epoch of the first, and so could write over spans that may yet be committed.
  private final Map<Long, CompletableFuture<Ack>> attached;

  private @Nullable OpenSegment current;
  private CompletableFuture<Ack> allocation = completedFuture(Ack.OK);
  private long failedSegment;
  private long avoided;

  FileSegmentWriter(
      FileClientContext context,
      Gateway gateway,
      RedundancyPolicy redundancy,
      boolean forCompaction,
      Map<Long, CompletableFuture<Ack>> attached) {
    this.forCompaction = forCompaction;
    this.attached = attached;
    this.context = context;
    this.gateway = gateway;
    this.redundancy = redundancy;
  }

  /// Writes and flushes a span, then commits the change that refers to it.
  ///
  /// @param bytes on the heap, at most [FileSpan#maxBytes]; must not be modified
  /// @param named the header to write if the span ends a file or part
  /// @param remedies for too few datanodes, given their number
  CompletableFuture<ClusterFileRequest.ChangeReply> store(
      MemorySegment bytes,
      List<Integer> checksums,
      CommitOrder order,
      @Nullable FileSpanHeader named,
      IntFunction<CompletableFuture<List<Remedy>>> remedies,
      Function<ClusterFileChange.WrittenSpan, ClusterFileChange> change) {
    var header = headerFor(bytes, checksums, named);
    return context
        .outages()
        .run(() -> new SpanWrite(bytes, checksums, order, header, remedies, change).begin());
  }

  /// Releases the segment so that another writer can append to it.
  CompletableFuture<Ack> release() {
    if (current != null) {
      retire(current);
    }
    return FileClientContext.all(List.copyOf(attached.values()));
  }

  /// Puts the next spans into another segment than this one.
  void avoid(long segment) {
    avoided = segment;
    if (current != null && current.id == segment) {
      retire(current);
    }
  }

  /// A full span omits the header if possible, so that it is block-aligned.
  private @Nullable FileSpanHeader headerFor(
      MemorySegment bytes, List<Integer> checksums, @Nullable FileSpanHeader named) {
    int maxBytes = FileSpan.maxBytes(context.geometry());
    if (!FileSpanHeader.isEnabled(context.geometry())) {
      return null;
    } else if (named != null && named.sizeBytes() <= maxBytes) {
      return named;
    }
    return bytes.byteSize() == maxBytes && !FileSpanHeader.containsMagic(bytes)
        ? null
        : FileSpanHeader.unnamed((int) bytes.byteSize(), checksums);
  }

  /// An in-progress write of one span.
  private final class SpanWrite {
    private final MemorySegment bytes;
    private final List<Integer> checksums;
    private final CommitOrder order;
    private final Function<ClusterFileChange.WrittenSpan, ClusterFileChange> change;
    private final @Nullable FileSpanHeader header;
    private final int headerBytes;
    private final IntFunction<CompletableFuture<List<Remedy>>> remedies;

    /// The segments without room for this span and its header, which the masters may offer again.
    private final List<Long> tooFull = new ArrayList<>();

    private int failures;
    private boolean isBlocked;

    SpanWrite(
        MemorySegment bytes,
        List<Integer> checksums,
        CommitOrder order,
        @Nullable FileSpanHeader header,
        IntFunction<CompletableFuture<List<Remedy>>> remedies,
        Function<ClusterFileChange.WrittenSpan, ClusterFileChange> change) {
      this.bytes = bytes;
      this.checksums = checksums;
      this.order = order;
      this.change = change;
      this.header = header;
      this.remedies = remedies;
      headerBytes = header == null ? 0 : header.sizeBytes();
    }

    CompletableFuture<ClusterFileRequest.ChangeReply> begin() {
      var open = current;
      if (open == null) {
        if (allocation.isDone()) {
          allocation = allocateSegment(tooFull);
        }
        return context.handle(allocation, this::begin, this::retry);
      }
      int offset = offsetIn(open);
      if (offset + bytes.byteSize() > context.geometry().extentBytes()) {
        tooFull.add(open.id);
        retire(open);
        return begin();
      }
      open.endBytes = offset + bytes.byteSize();
      open.pending++;
      return FileClientContext.andFinally(
          context.handle(
              write(open, offset),
              () -> order.earlier().thenCompose(_ -> commit(open, offset)),
              failure -> retryElsewhere(open, failure)),
          () -> onSpanFinished(open));
    }

    /// The spans of large files begin at a block, so that datanodes write whole ones.
    private int offsetIn(OpenSegment open) {
      if (header != null) {
        return (int) Math.ceilDiv(open.endBytes, FileSpanHeader.ALIGNMENT)
                * FileSpanHeader.ALIGNMENT
            + headerBytes;
      }
      long unit =
          bytes.byteSize() == FileSpan.maxBytes(context.geometry())
              ? context.geometry().blockBytes()
              : 1;
      return Math.toIntExact(Math.ceilDiv(open.endBytes, unit) * unit);
    }

    private CompletableFuture<Ack> write(OpenSegment open, int offset) {
      boolean small = checksums.size() == 1;
      var written = open.volume.write(offset - headerBytes, withHeader(open, offset), small);
      var durable =
          context.withTimeout(
              context.timings().lease().multipliedBy(20),
              "timed out writing to the datanodes; see %s"
                  .formatted(RemedyAction.SHOW_CLUSTER.of().command()),
              small ? written : written.thenCompose(_ -> flush(open)));
      watchDatanodes(durable);
      return durable;
    }

    /// Gives up a write that waits while there are too few datanodes for it.
    private void watchDatanodes(CompletableFuture<Ack> write) {
      Runnable check =
          () ->
              context
                  .loop()
                  .onComplete(
                      context
                          .tryMaster(new ClusterFileRequest.GetWriteCapacity())
                          .thenCompose(it -> failIfTooFew(write, it.inService())),
                      _ -> watchDatanodes(write),
                      _ -> watchDatanodes(write));
      var timer = context.loop().schedule(context.timings().down(), check);
      context.ignoreResult(FileClientContext.andFinally(write, timer::cancel));
    }

    private CompletableFuture<Ack> failIfTooFew(CompletableFuture<Ack> write, int available) {
      int minimum = redundancy.counts().minReplicas();
      if (available >= minimum) {
        return completedFuture(Ack.OK);
      }
      return remedies
          .apply(available)
          .thenApply(advice -> {
            isBlocked = !write.isDone();
            var message =
                "too few datanodes to store the file: %d available, but min-replicas is %d"
                    .formatted(available, minimum);
            write.completeExceptionally(new ClusterException(Code.BUSY, message, null, advice));
            return Ack.OK;
          });
    }

    /// In this order, or the flush would wait behind the next span's bytes.
    private CompletableFuture<Ack> flush(OpenSegment open) {
      var flushed = open.volume.flush();
      order.whenWritten().run();
      return flushed;
    }

    private MemorySegment withHeader(OpenSegment open, int offset) {
      if (header == null) {
        return bytes;
      }
      var encoded =
          header.encode(ReplicaLabel.key(FileSegment.volume(open.id)), offset - headerBytes);
      var both =
          MemorySegment.ofArray(Arrays.copyOf(encoded, headerBytes + (int) bytes.byteSize()));
      both.asSlice(headerBytes).copyFrom(bytes);
      return both;
    }

    private CompletableFuture<ClusterFileRequest.ChangeReply> commit(OpenSegment open, int offset) {
      var span = new FileSpan(open.id, offset, (int) bytes.byteSize(), checksums);
      var written = new ClusterFileChange.WrittenSpan(span, open.volume.lease().epoch());
      return FileClientContext.recover(
          context
              .change(change.apply(written))
              .thenApply(reply -> {
                if (Boolean.TRUE.equals(reply.closesSegment())) {
                  retire(open);
                }
                return reply;
              }),
          failure ->
              failure.code() == Code.LEASE_LOST
                  ? retryElsewhere(open, failure)
                  : failedFuture(failure));
    }

    private CompletableFuture<ClusterFileRequest.ChangeReply> retryElsewhere(
        OpenSegment open, ClusterException failure) {
      failedSegment = open.id;
      open.failed = true;
      retire(open);
      return isBlocked ? failedFuture(failure) : retry(failure);
    }

    /// Masters that do not answer have been waited for already.
    private CompletableFuture<ClusterFileRequest.ChangeReply> retry(ClusterException failure) {
      failures += failure.code() == Code.UNREACHABLE || failure.code() == Code.NOT_LEADER ? 2 : 1;
      if (failures < MAX_ATTEMPTS) {
        return begin();
      }
      boolean isRefused =
          failure.code() == Code.DENIED
              || failure.code() == Code.REFUSED
              || failure.code() == Code.INVALID;
      // To a caller NOT_FOUND would mean the file or the upload, and STALE its precondition.
      return failure.code() == Code.NO_SPACE
          ? failedFuture(failure)
          : ClusterException.failure(
              context.outages().failureCode(!isRefused),
              "cannot write file data: " + failure.getMessage());
    }
  }

  private CompletableFuture<Ack> allocateSegment(List<Long> tooFull) {
    var avoid = new ArrayList<>(attached.keySet());
    avoid.add(failedSegment);
    avoid.add(avoided);
    avoid.addAll(tooFull);
    return context
        .callMaster(
            new ClusterFileRequest.AllocateSegment(redundancy, avoid, forCompaction ? true : null))
        .thenCompose(taken -> attach(taken.segment()));
  }

  private CompletableFuture<Ack> attach(long id) {
    if (attached.putIfAbsent(id, new CompletableFuture<>()) != null) {
      return ClusterException.failure(Code.LEASE_LOST, "segment " + id + " has another writer");
    }
    return FileClientContext.recover(
            gateway.attachAsync(FileSegment.volume(id)),
            failure -> {
              removeWhenDetached(id, completedFuture(Ack.OK));
              return failedFuture(failure);
            })
        .thenCompose(volume -> openSegment(id, volume));
  }

  /// Fetches the segment's end under the lease, when no earlier writer can change it.
  private CompletableFuture<Ack> openSegment(long id, AttachedVolume volume) {

    var reply =
        volume.isReadOnly()
            ? ClusterException.<FileSegment>failure(Code.LEASE_LOST, "segment " + id + " is sealed")
            : context.callMaster(new ClusterFileRequest.BeginAppend(id));
    return FileClientContext.recover(
        reply.thenCompose(segment -> {
          if (segment.redundancy().replicas() != redundancy.replicas()) {
            return ClusterException.failure(
                Code.LEASE_LOST, "the replica count of segment " + id + " has changed");
          }
          current = new OpenSegment(id, volume, segment.endBytes());
          retireWhenIdle(current);
          return completedFuture(Ack.OK);
        }),
        failure -> {
          removeWhenDetached(id, volume.detach());
          return failedFuture(failure);
        });
  }

  private void retireWhenIdle(OpenSegment open) {
    open.used = false;
    context
        .loop()
        .schedule(
            context.timings().scan(),
            () -> {
              if (open.pending == 0 && !open.used) {
                retire(open);
              } else if (!open.retired) {
                retireWhenIdle(open);
              }
            });
  }

  private void retire(OpenSegment open) {
    if (!open.retired) {
      open.retired = true;
      current = null;
      detachIfDone(open);
    }
  }

  private void onSpanFinished(OpenSegment open) {
    open.pending--;
    open.used = true;
    detachIfDone(open);
  }

  private void detachIfDone(OpenSegment open) {
    if (open.retired && open.pending == 0) {
      removeWhenDetached(open.id, open.failed ? open.volume.abandon() : open.volume.detach());
    }
  }

  /// If `detached` fails the lease has ended, which is all that was wanted.
  private void removeWhenDetached(long id, CompletableFuture<Ack> detached) {
    context.ignoreResult(
        FileClientContext.andFinally(
            detached, () -> requireNonNull(attached.remove(id)).complete(Ack.OK)));
  }
}
