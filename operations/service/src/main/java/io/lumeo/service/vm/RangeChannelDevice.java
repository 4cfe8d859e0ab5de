package io.lumeo.service.vm;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;

/// A whole volume of any system as a device, for an NBD client. It is durable only once its channel
/// is closed, which the caller does. Thread-safe.
public final class RangeChannelDevice implements BlockDevice {
  private final VolumeRangeChannel channel;
  private final List<VolumeRange> data;
  private final TransferListener listener;
  private final long sizeBytes;
  private final ReadWriteLock channelLock = new ReentrantReadWriteLock();
  private final AtomicReference<@Nullable StorageException> failure = new AtomicReference<>();

  /// Is told of each read and write before it starts, one at a time.
  public interface TransferListener {
    /// Admits a transfer.
    ///
    /// @throws StorageException to fail it
    void onTransfer(VolumeRange range) throws StorageException;
  }

  /// @param data the ranges that are not holes, in ascending order
  public RangeChannelDevice(
      VolumeRangeChannel channel, List<VolumeRange> data, TransferListener listener) {
    this.channel = channel;
    this.data = data;
    this.listener = listener;
    this.sizeBytes = channel.sizeBytes();
  }

  /// Throws the first error, of which the client learns only a number.
  ///
  /// @throws StorageException if a read or write has failed
  public void rethrowFailure() throws StorageException {
    var first = failure.get();
    if (first != null) {
      throw first;
    }
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    transfer(
        channel.allowsConcurrentReads() ? channelLock.readLock() : channelLock.writeLock(),
        offset,
        target,
        (at, piece) ->
            piece.copyFrom(MemorySegment.ofBuffer(channel.read(at, (int) piece.byteSize()))));
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    transfer(
        channelLock.writeLock(),
        offset,
        source,
        (at, piece) -> channel.write(at, piece.asByteBuffer()));
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    long end = offset + lengthBytes;
    int found =
        Collections.binarySearch(
            data, new VolumeRange(offset, 1), Comparator.comparingLong(VolumeRange::end));
    int next = found < 0 ? -found - 1 : found;
    for (long at = offset; at < end; ) {
      var range = next < data.size() ? data.get(next) : new VolumeRange(end, 1);
      boolean isData = range.offset() <= at;
      long until = Math.min(end, isData ? data.get(next++).end() : range.offset());
      if (!visitor.extent(at, until - at, isData ? ExtentState.DATA : ExtentState.HOLE)) {
        return;
      }
      at = until;
    }
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    throw new StorageException.Unsupported("zeroes must be written as data");
  }

  @Override
  public void discard(long offset, long lengthBytes) {}

  @Override
  public void flush() {}

  @Override
  public void close() {}

  private interface PieceTransfer {
    void run(long offset, MemorySegment piece) throws StorageException;
  }

  private void transfer(Lock lock, long offset, MemorySegment bytes, PieceTransfer transfer)
      throws IOException {
    lock.lock();
    try {
      for (long done = 0; done < bytes.byteSize(); done += VolumeRangeChannel.MAX_IO_BYTES) {
        long length = Math.min(VolumeRangeChannel.MAX_IO_BYTES, bytes.byteSize() - done);
        admit(new VolumeRange(offset + done, length));
        transfer.run(offset + done, bytes.asSlice(done, length));
      }
    } catch (StorageException e) {
      failure.compareAndSet(null, e);
      // The caller reports the failure; the NBD server would also log an I/O error.
      throw new StorageException.InvalidArgument(e.getMessage());
    } finally {
      lock.unlock();
    }
  }

  private synchronized void admit(VolumeRange range) throws StorageException {
    rethrowFailure();
    listener.onTransfer(range);
  }
}
