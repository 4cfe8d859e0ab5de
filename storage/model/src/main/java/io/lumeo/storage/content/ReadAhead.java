package io.lumeo.storage.content;

import io.lumeo.block.StorageException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Reads ranges on other threads and returns the results in order, so that the disk works while a
/// job hashes or writes.
///
/// At most `depth` reads are running or waiting to be taken. That bounds both the job's memory and
/// its share of the disk's queue. Not thread-safe.
///
/// @param <T> the result of a read
/// @param <E> its failure
public final class ReadAhead<T, E extends Exception> implements AutoCloseable {

  private final Iterator<VolumeRange> unread;
  private final RangeReader<T, E> reader;
  private final Class<E> failureType;
  private final ExecutorService threads;
  private final Deque<Future<T>> pending = new ArrayDeque<>();

  @FunctionalInterface
  interface RangeReader<T, E extends Exception> {
    T read(VolumeRange range) throws E;
  }

  /// Starts the first reads.
  ///
  /// @param reader must be thread-safe unless the depth is 1
  ReadAhead(List<VolumeRange> ranges, int depth, RangeReader<T, E> reader, Class<E> failureType) {
    this.unread = ranges.iterator();
    this.reader = reader;
    this.failureType = failureType;
    threads =
        Executors.newFixedThreadPool(
            depth, Thread.ofPlatform().name("read-ahead-", 0).daemon().factory());
    for (int started = 0; started < depth; started++) {
      startNext();
    }
  }

  /// Starts to read all of a channel, in buffers of [VolumeRangeChannel#MAX_IO_BYTES]. If it can, a
  /// second read keeps the disk busy while the first is delivered. The caller must not use the
  /// channel until it has closed the result.
  public static ReadAhead<ByteBuffer, StorageException> of(VolumeRangeChannel channel) {
    var whole =
        channel.sizeBytes() == 0
            ? List.<VolumeRange>of()
            : List.of(new VolumeRange(0, channel.sizeBytes()));
    return new ReadAhead<>(
        DataChecksums.units(whole, VolumeRangeChannel.MAX_IO_BYTES),
        channel.allowsConcurrentReads() ? 2 : 1,
        range -> {
          JobMemory.require(range.lengthBytes(), "the read buffer of this job");
          return channel.read(range.offset(), (int) range.lengthBytes());
        },
        StorageException.class);
  }

  /// Returns whether a result remains to be taken.
  public boolean hasNext() {
    return !pending.isEmpty();
  }

  /// Waits for the next result, and starts another read.
  ///
  /// @throws E if that read has failed; the caller must then close this object
  /// @throws StorageException.Cancelled if the thread is interrupted
  public T next() throws E, StorageException.Cancelled {
    try {
      var result = pending.removeFirst().get();
      startNext();
      return result;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Exception failure && failureType.isInstance(failure)) {
        throw failureType.cast(failure);
      }
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new StorageException.Cancelled("the job was interrupted; repeat it to resume");
    }
  }

  /// Waits for the running reads, so that their device can be closed. They are interrupted only if
  /// the caller is, because an interrupt can break a connection that others share.
  @Override
  public void close() {
    threads.close();
  }

  private void startNext() {
    if (unread.hasNext()) {
      var range = unread.next();
      pending.add(threads.submit(() -> reader.read(range)));
    }
  }
}
