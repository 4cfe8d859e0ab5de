package io.lumeo.storage.content;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException.Cancelled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Phaser;
import java.util.concurrent.Semaphore;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReadAheadTest {

  private static final List<VolumeRange> RANGES =
      DataChecksums.units(List.of(new VolumeRange(0, 20)), 1);

  @Test
  void readsRunConcurrentlyAndAreReturnedInOrder() throws Exception {
    var secondHasEnded = new CountDownLatch(1);
    var offsets = new ArrayList<Long>();
    try (var reads =
        start(
            2,
            range -> {
              if (range.offset() == 0) {
                secondHasEnded.await();
              }
              secondHasEnded.countDown();
              return range.offset();
            })) {
      while (reads.hasNext()) {
        offsets.add(reads.next());
      }
    }

    assertThat(offsets).isEqualTo(LongStream.range(0, RANGES.size()).boxed().toList());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4})
  void readsStayExactlyTheDepthAheadOfTheCaller(int depth) throws Exception {
    var started = new Semaphore(0);
    try (var reads =
        start(
            depth,
            range -> {
              started.release();
              return range.offset();
            })) {
      started.acquire(depth);
      for (long taken = 0; taken < 3; taken++) {
        assertThat(reads.next()).isEqualTo(taken);
        started.acquire();
      }
    }

    assertThat(started.availablePermits()).isZero();
  }

  @Test
  void twoReadsAreInFlightIfTheChannelAllowsThat() throws Exception {
    var bothHaveBegun = new Phaser(2);
    var channel =
        new ForwardingRangeChannel(2L * VolumeRangeChannel.MAX_IO_BYTES) {
          @Override
          public boolean allowsConcurrentReads() {
            return true;
          }

          @Override
          public ByteBuffer read(long position, int lengthBytes) {
            bothHaveBegun.arriveAndAwaitAdvance();
            return ByteBuffer.allocate(Long.BYTES).putLong(0, position);
          }

          @Override
          protected <T> T forward(ChannelCall<T> call) {
            throw new AssertionError("only reads are expected");
          }

          @Override
          public void close() {}
        };
    try (var buffers = ReadAhead.of(channel)) {
      assertThat(buffers.next().getLong()).isZero();
      assertThat(buffers.next().getLong()).isEqualTo(VolumeRangeChannel.MAX_IO_BYTES);
    }
  }

  @Test
  void aFailureIsThrownAfterTheResultsBeforeIt() throws Exception {
    var failure = new IOException("bad sector");
    try (var reads =
        start(
            4,
            range -> {
              if (range.offset() == 1) {
                throw failure;
              }
              return range.offset();
            })) {
      assertThat(reads.next()).isZero();
      assertThatThrownBy(reads::next).isSameAs(failure);
    }
  }

  @Test
  void anInterruptEndsTheReadsAndTheirThreads() throws Exception {
    var threads = new ConcurrentLinkedQueue<Thread>();
    var started = new CountDownLatch(2);
    try (var reads =
        start(
            2,
            range -> {
              threads.add(Thread.currentThread());
              started.countDown();
              new CountDownLatch(1).await();
              return range.offset();
            })) {
      started.await();
      Thread.currentThread().interrupt();
      assertThatThrownBy(reads::next).isInstanceOf(Cancelled.class);
    }

    assertThat(Thread.interrupted()).isTrue();
    for (var thread : threads) {
      thread.join();
    }
  }

  private static ReadAhead<Long, Exception> start(
      int depth, ReadAhead.RangeReader<Long, Exception> reader) {
    return new ReadAhead<>(RANGES, depth, reader, Exception.class);
  }
}
