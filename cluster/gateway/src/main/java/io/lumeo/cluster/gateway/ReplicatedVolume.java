package io.lumeo.cluster.gateway;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.IoLimits;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.aio.IoCompletion;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.block.aio.IoResult;
import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.ExtentGeometry;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/// A volume or snapshot of a cluster as a block device; [Gateway#attach] gives one.
///
/// A write returns when every current replica has it, a flush when every one has made it durable.
/// Changes wait while the cluster cannot take them. Once another gateway has taken the volume over,
/// every call fails with [StorageException.Unavailable]. A discard zeroes the whole blocks in its
/// range and leaves the rest.
///
/// Thread-safe; must not be called on the gateway's loop.
public final class ReplicatedVolume implements BlockDevice {

  private final MigratableVolume volume;
  private final ExtentGeometry geometry;
  private final Duration closeTimeout;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile boolean honorsAsyncWal;
  private volatile boolean waitsForReplicas;

  ReplicatedVolume(MigratableVolume volume, ExtentGeometry geometry, ClusterTimeouts timings) {
    this.volume = volume;

    this.geometry = geometry;
    this.closeTimeout = timings.down();
  }

  /// Enables `wal_sync_mode: async`. For clients only: code that moves durable data must know when
  /// it is durable again.
  ReplicatedVolume honoringAsyncWal() {
    honorsAsyncWal = true;
    return this;
  }

  /// Makes reads wait as long as changes do. A file system that gets an error for a read may abort
  /// its journal, and lose what it has not written.
  void waitForReplicas() {
    waitsForReplicas = true;
  }

  MigratableVolume shared() {
    return volume;
  }

  IoLimits ioLimits() {
    return volume.ioLimits();
  }

  public String name() {
    return volume.name();
  }

  @Override
  public long sizeBytes() {
    return volume.sizeBytes();
  }

  @Override
  public boolean isReadOnly() {
    return volume.isReadOnly();
  }

  @Override
  public boolean hasBlockingWrites() {
    return true;
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    check(offset, target.byteSize());
    while (true) {
      try {
        GatewayReplies.await(volume.readParts(offset, Math.toIntExact(target.byteSize())))
            .moveTo(target);
        return;
      } catch (StorageException.Unavailable e) {
        if (!waitsForReplicas || !isOutage(e)) {
          throw e;
        }
      }
    }
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    checkChange(offset, source.byteSize());
    var data = Payload.copyOf(source);
    GatewayReplies.await(volume.change(attached -> attached.write(offset, data, false)));
    data.release();
  }

  /// Starts a request without taking a thread. It completes on `queue`, so that the gateway's loop
  /// copies no data.
  @Override
  public void submit(
      IoQueue.Direction direction,
      long offset,
      MemorySegment buffer,
      IoQueue queue,
      IoCompletion done) {
    try {
      switch (direction) {
        case READ -> {
          check(offset, buffer.byteSize());
          var read = volume.readParts(offset, Math.toIntExact(buffer.byteSize()));
          completeOn(queue, read, result -> result.moveTo(buffer), done);
        }
        case WRITE -> {
          checkChange(offset, buffer.byteSize());
          var data = Payload.copyOf(buffer);
          var written = volume.change(attached -> attached.write(offset, data, false));
          completeOn(queue, written, _ -> data.release(), done);
        }
      }
    } catch (StorageException e) {
      done.complete(IoResult.failed(e));
    }
  }

  @Override
  public void writeThrough(long offset, MemorySegment source) throws IOException {
    checkChange(offset, source.byteSize());
    var data = Payload.copyOf(source);
    GatewayReplies.await(
        volume.change(attached ->
            honorsAsyncWal
                ? attached.writeThroughUnlessAsync(offset, data)
                : attached.write(offset, data, true)));
    data.release();
  }

  @Override
  public void flush() throws IOException {
    check(0, 0);
    GatewayReplies.await(
        volume.flush(honorsAsyncWal ? AttachedVolume::flushUnlessAsync : AttachedVolume::flush));
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    checkChange(offset, lengthBytes);
    GatewayReplies.await(volume.change(attached -> attached.trim(offset, lengthBytes)));
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    checkChange(offset, lengthBytes);
    GatewayReplies.await(
        volume.change(
            attached -> attached.zero(offset, lengthBytes, mode == WriteZeroesMode.MAY_PUNCH)));
  }

  /// Reports data and holes. Sharing is unknown here, so all data is reported as `SHARED`, which
  /// guarantees no space for a write.
  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    check(offset, lengthBytes);
    for (var piece : ExtentRange.split(geometry, offset, lengthBytes, geometry.extentBlocks())) {
      var mapped = GatewayReplies.await(volume.mappedBlocks(piece.slot()));
      if (!visit(
          piece, block -> mapped.get(block) ? ExtentState.SHARED : ExtentState.HOLE, visitor)) {
        return;
      }
    }
  }

  /// Reports the parts of a range in which this snapshot may differ from `base`, in ascending
  /// order, as `DATA`, or as `HOLE` where it reads as zeroes. Unreported parts are equal.
  ///
  /// @param base a snapshot attached by the same gateway
  /// @throws StorageException.InvalidArgument if either is not a snapshot
  public void changesSince(
      ReplicatedVolume base, long offset, long lengthBytes, ExtentVisitor visitor)
      throws IOException {
    check(offset, lengthBytes);
    for (var piece : ExtentRange.split(geometry, offset, lengthBytes, geometry.extentBlocks())) {
      var changed = GatewayReplies.await(volume.changedBlocks(piece.slot(), base.volume));
      if (!changed.isEmpty()) {
        var mapped = GatewayReplies.await(volume.mappedBlocks(piece.slot()));
        if (!visit(piece, block -> changed.get(block) ? state(mapped, block) : null, visitor)) {
          return;
        }
      }
    }
  }

  /// Detaches the volume; the last user's close flushes it and releases the lease. Waits a few
  /// seconds and ignores the outcome, so flush first to detect errors.
  @Override
  public void close() throws IOException {
    if (closed.compareAndSet(false, true)) {

      GatewayReplies.await(
          volume
              .close()
              .exceptionally(_ -> Ack.OK)
              .completeOnTimeout(Ack.OK, closeTimeout.toNanos(), TimeUnit.NANOSECONDS));
    }
  }

  private <T> void completeOn(
      IoQueue queue, CompletableFuture<T> request, Consumer<T> onSuccess, IoCompletion done) {
    Runnable complete =
        () -> IoCompletion.passOn(it -> it.complete(resultOf(request, onSuccess)), done);
    var _ = request.whenComplete((_, _) -> queue.execute(complete));
  }

  /// Leaves only the wait for the end of an outage to a blocking call.
  private <T> IoResult resultOf(CompletableFuture<T> completed, Consumer<T> onSuccess) {
    try {
      onSuccess.accept(GatewayReplies.await(completed));
      return IoResult.DONE;
    } catch (StorageException.Unavailable e) {
      return waitsForReplicas && isOutage(e) ? IoResult.failed(e) : IoResult.failedFinally(e);
    } catch (IOException e) {
      return IoResult.failedFinally(e);
    }
  }

  /// Whether a read has timed out because no replica answered.
  private boolean isOutage(StorageException failure) {
    return failure.getCause() instanceof ClusterException cause
        && cause.code() == ClusterException.Code.UNREACHABLE
        && !volume.hasLostLease();
  }

  /// Visits runs of blocks with equal state, skipping null states.
  private boolean visit(
      ExtentRange piece, IntFunction<@Nullable ExtentState> states, ExtentVisitor visitor)
      throws IOException {
    long blockBytes = geometry.blockBytes();
    long end = piece.offset() + piece.lengthBytes();
    for (long at = piece.offset(); at < end; ) {
      int block = (int) (at / blockBytes);
      var state = states.apply(block);
      do {
        block++;
      } while (block * blockBytes < end && states.apply(block) == state);
      long next = Math.min(end, block * blockBytes);
      if (state != null
          && !visitor.extent(piece.slot() * geometry.extentBytes() + at, next - at, state)) {
        return false;
      }
      at = next;
    }
    return true;
  }

  private static ExtentState state(BitSet mapped, int block) {
    return mapped.get(block) ? ExtentState.DATA : ExtentState.HOLE;
  }

  private void checkChange(long offset, long lengthBytes) throws StorageException {
    check(offset, lengthBytes);
    if (isReadOnly()) {
      throw new StorageException.ReadOnly(
          "%s is a read-only snapshot; clone it to write".formatted(name()));
    }
  }

  private void check(long offset, long lengthBytes) throws StorageException {
    if (closed.get()) {
      throw new StorageException.Unavailable(
          "volume %s is closed; attach it again".formatted(name()));
    }
    checkRange(offset, lengthBytes);
  }
}
