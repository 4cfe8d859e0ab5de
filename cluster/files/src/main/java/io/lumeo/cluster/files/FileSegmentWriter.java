package io.lumeo.cluster.files;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.gateway.AttachedVolume;
import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Appends the spans of concurrent uploads to segments of one [RedundancyPolicy]. It allocates a
/// segment when it has none, and releases one that is full, failed or idle.
///
/// A segment is on as many disks as it has replicas. When concurrent uploads queue up, the writer
/// opens more segments, until they can cover all datanodes.
final class FileSegmentWriter {
  /// How many segments a span is tried in.
  private static final int MAX_ATTEMPTS = 4;

  /// With two spans each, they fill the memory that a gateway has for unflushed writes.
  private static final int MAX_OPEN_SEGMENTS = 8;

  private static final String WRITE_TIMED_OUT =
      "timed out writing to the datanodes; see " + RemedyAction.SHOW_CLUSTER.of().command();

  /// A segment whose volume is attached.
  private static final class OpenSegment {
    final long id;
    final AttachedVolume volume;
    long endBytes;

    /// Spans that are not committed yet. The lease is kept for them: it keeps the segment unsealed.
    long pendingBytes;

    /// Spans that the replicas have not received yet. One upload has at most one.
    long unwrittenBytes;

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

    List<String> datanodes() {
      return volume.datanodes(0);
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

  /// The segments that accept spans, the oldest first.
  private final List<OpenSegment> current = new ArrayList<>();

  /// Whether it has recently found that another segment would not help.
  private boolean hasEnoughSegments;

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

  /// Writes and flushes a span, commits the change that refers to it, and releases its bytes.
  ///
  /// @param named the header to write if the span ends a file or part
  /// @param remedies for too few datanodes, given their number
  CompletableFuture<ClusterFileRequest.ChangeReply> store(
      FileSpanData data,
      CommitOrder order,
      @Nullable FileSpanHeader named,
      IntFunction<CompletableFuture<List<Remedy>>> remedies,
      Function<ClusterFileChange.WrittenSpan, ClusterFileChange> change) {
    var header = headerFor(data, named);
    return ClusterFutures.andFinally(
        context.outages().run(() -> new SpanWrite(data, order, header, remedies, change).begin()),
        data.bytes()::release);
  }

  /// Releases the segments so that other writers can append to them.
  CompletableFuture<Ack> release() {
    List.copyOf(current).forEach(this::retire);
    return ClusterFutures.all(List.copyOf(attached.values()));
  }

  /// Puts the next spans into another segment than this one.
  void avoid(long segment) {
    avoided = segment;
    current.stream().filter(open -> open.id == segment).findAny().ifPresent(this::retire);
  }

  /// A full span omits the header if possible, so that it is block-aligned.
  private @Nullable FileSpanHeader headerFor(FileSpanData data, @Nullable FileSpanHeader named) {
    int maxBytes = FileSpan.maxBytes(context.geometry());
    if (!FileSpanHeader.isEnabled(context.geometry())) {
      return null;
    } else if (named != null && named.sizeBytes() <= maxBytes) {
      return named;
    }
    return data.needsHeader() ? FileSpanHeader.unnamed(data.lengthBytes(), data.checksums()) : null;
  }

  /// Compares whole chunks and prefers the oldest, so that small files share their flushes, and
  /// surplus segments become idle.
  private @Nullable OpenSegment leastBusySegment() {
    int chunkBytes = FileSpan.chunkBytes(context.geometry());
    OpenSegment best = null;
    long bestChunks = Long.MAX_VALUE;
    for (var open : current) {
      long chunks = perDatanode(open, it -> it.pendingBytes) / chunkBytes;
      if (chunks < bestChunks) {
        best = open;
        bestChunks = chunks;
      }
    }
    return best;
  }

  /// Compaction stays in one segment, because it works in the datanodes' reserve.
  private boolean wantsAnotherSegment(OpenSegment leastBusy) {
    return !forCompaction
        && !hasEnoughSegments
        && allocation.isDone()
        && perDatanode(leastBusy, it -> it.unwrittenBytes)
            >= FileSpan.maxBytes(context.geometry()) / 2;
  }

  /// The mean of `bytes` on the datanodes of `open`. It includes the other segments there, which
  /// share their disks.
  private long perDatanode(OpenSegment open, ToLongFunction<OpenSegment> bytes) {
    var nodes = open.datanodes();
    if (nodes.isEmpty()) {
      return bytes.applyAsLong(open);
    }
    long total = 0;
    for (var other : current) {
      total +=
          bytes.applyAsLong(other) * other.datanodes().stream().filter(nodes::contains).count();
    }
    return total / nodes.size();
  }

  /// An in-progress write of one span.
  private final class SpanWrite {
    private final Payload bytes;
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
        FileSpanData data,
        CommitOrder order,
        @Nullable FileSpanHeader header,
        IntFunction<CompletableFuture<List<Remedy>>> remedies,
        Function<ClusterFileChange.WrittenSpan, ClusterFileChange> change) {
      this.bytes = data.bytes();
      this.checksums = data.checksums();
      this.order = order;
      this.change = change;
      this.header = header;
      this.remedies = remedies;
      headerBytes = header == null ? 0 : header.sizeBytes();
    }

    CompletableFuture<ClusterFileRequest.ChangeReply> begin() {
      var open = leastBusySegment();
      if (open == null) {
        if (allocation.isDone()) {
          allocation = allocateSegment(tooFull);
        }
        return context.handle(allocation, this::begin, this::retry);
      }
      if (wantsAnotherSegment(open)) {
        allocation = allocateAnotherSegment(tooFull);
        return context.handle(allocation, this::begin, this::retry);
      }
      int offset = offsetIn(open);
      if (offset + bytes.byteSize() > context.geometry().extentBytes()) {
        tooFull.add(open.id);
        retire(open);
        return begin();
      }
      open.endBytes = offset + bytes.byteSize();
      open.pendingBytes += bytes.byteSize();
      return ClusterFutures.andFinally(
          context.handle(
              write(open, offset),
              () -> order.earlier().thenCompose(_ -> commit(open, offset)),
              failure -> retryElsewhere(open, failure)),
          () -> onSpanFinished(open, bytes.byteSize()));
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
      open.unwrittenBytes += bytes.byteSize();
      var written =
          ClusterFutures.andFinally(
              writeWithHeader(open, offset, small), () -> open.unwrittenBytes -= bytes.byteSize());
      var durable =
          context.withTimeout(
              context.timings().lease().multipliedBy(20),
              WRITE_TIMED_OUT,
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
      context.ignoreResult(ClusterFutures.andFinally(write, timer::cancel));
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

    /// Of a span that is larger than a block, only the bytes in the header's last block are copied.
    /// Replicas apply the two writes in order, like the parts of any large write.
    private CompletableFuture<Ack> writeWithHeader(OpenSegment open, int offset, boolean through) {
      if (header == null) {
        return writeAndRelease(open, offset, bytes.retain(), through);
      }
      int blockBytes = context.geometry().blockBytes();
      int copied =
          bytes.byteSize() <= blockBytes
              ? (int) bytes.byteSize()
              : Math.floorMod(-offset, blockBytes);
      var encoded =
          header.encode(ReplicaLabel.key(FileSegment.volume(open.id)), offset - headerBytes);
      var both = Payload.allocate(headerBytes + copied, 0);
      both.segment().copyFrom(MemorySegment.ofArray(encoded));
      MemorySegment.copy(bytes.segment(), 0, both.segment(), headerBytes, copied);
      var first = writeAndRelease(open, offset - headerBytes, both, through);
      if (copied == bytes.byteSize()) {
        return first;
      }
      var rest = bytes.slice(copied, bytes.byteSize() - copied).retain();
      return ClusterFutures.all(
          List.of(first, writeAndRelease(open, offset + copied, rest, through)));
    }

    /// A write that was given up may outlive the span, so each owns its bytes.
    private static CompletableFuture<Ack> writeAndRelease(
        OpenSegment open, int offset, Payload data, boolean through) {
      return open.volume
          .write(offset, data, through)
          .thenApply(written -> {
            data.release();
            return written;
          });
    }

    private CompletableFuture<ClusterFileRequest.ChangeReply> commit(OpenSegment open, int offset) {
      var span = new FileSpan(open.id, offset, (int) bytes.byteSize(), checksums);
      var written = new ClusterFileChange.WrittenSpan(span, open.volume.lease().epoch());
      return ClusterFutures.recover(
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

  /// Never fails, because the open segments can take the span.
  private CompletableFuture<Ack> allocateAnotherSegment(List<Long> tooFull) {
    return ClusterFutures.recover(
        context
            .tryMaster(new ClusterFileRequest.GetWriteCapacity())
            .thenCompose(capacity -> {
              // Placement balances space, so two segments may differ in only one datanode.
              int useful = capacity.inService() - redundancy.replicas() + 1;
              return current.size() < Math.min(useful, MAX_OPEN_SEGMENTS) && !capacity.full()
                  ? allocateSegment(tooFull)
                  : pauseAllocation();
            }),
        _ -> pauseAllocation());
  }

  private CompletableFuture<Ack> pauseAllocation() {
    hasEnoughSegments = true;
    context.loop().schedule(context.timings().scan(), () -> hasEnoughSegments = false);
    return completedFuture(Ack.OK);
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
    return ClusterFutures.recover(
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
    return ClusterFutures.recover(
        reply.thenCompose(segment -> {
          if (segment.redundancy().replicas() != redundancy.replicas()) {
            return ClusterException.failure(
                Code.LEASE_LOST, "the replica count of segment " + id + " has changed");
          }
          var open = new OpenSegment(id, volume, segment.endBytes());
          current.add(open);
          retireWhenIdle(open);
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
              if (open.pendingBytes == 0 && !open.used) {
                retire(open);
              } else if (!open.retired) {
                retireWhenIdle(open);
              }
            });
  }

  private void retire(OpenSegment open) {
    if (!open.retired) {
      open.retired = true;
      current.remove(open);
      hasEnoughSegments = false;
      detachIfDone(open);
    }
  }

  private void onSpanFinished(OpenSegment open, long lengthBytes) {
    open.pendingBytes -= lengthBytes;
    open.used = true;
    detachIfDone(open);
  }

  private void detachIfDone(OpenSegment open) {
    if (open.retired && open.pendingBytes == 0) {
      removeWhenDetached(open.id, open.failed ? open.volume.abandon() : open.volume.detach());
    }
  }

  /// If `detached` fails the lease has ended, which is all that was wanted.
  private void removeWhenDetached(long id, CompletableFuture<Ack> detached) {
    context.ignoreResult(
        ClusterFutures.andFinally(
            detached, () -> requireNonNull(attached.remove(id)).complete(Ack.OK)));
  }
}
