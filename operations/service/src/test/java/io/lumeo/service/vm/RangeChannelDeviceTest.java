package io.lumeo.service.vm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.storage.content.ForwardingRangeChannel;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RangeChannelDeviceTest {
  private static final int READS = 8;

  @ParameterizedTest
  @CsvSource({"true, 8", "false, 1"})
  void readsAreInFlightTogetherOnlyIfTheChannelAllowsThat(boolean allows, int expected)
      throws Exception {
    var channel = new CountingChannel(allows, new Phaser(expected));
    var device = new RangeChannelDevice(channel, List.of(), _ -> {});

    try (var threads = Executors.newFixedThreadPool(READS)) {
      var reads =
          threads.invokeAll(IntStream.range(0, READS).mapToObj(at -> read(device, at)).toList());
      for (int at = 0; at < READS; at++) {
        assertThat(reads.get(at).get()).containsExactly(at);
      }
    }

    assertThat(channel.mostInFlight).hasValue(expected);
  }

  private static Callable<byte[]> read(RangeChannelDevice device, int offset) {
    return () -> {
      var content = new byte[1];
      device.read(offset, MemorySegment.ofArray(content));
      return content;
    };
  }

  /// Each byte is its offset.
  private static final class CountingChannel extends ForwardingRangeChannel {
    private final boolean allowsConcurrentReads;
    private final Phaser together;
    private final AtomicInteger inFlight = new AtomicInteger();
    private final AtomicInteger mostInFlight = new AtomicInteger();

    CountingChannel(boolean allowsConcurrentReads, Phaser together) {
      super(READS);
      this.allowsConcurrentReads = allowsConcurrentReads;
      this.together = together;
    }

    @Override
    public boolean allowsConcurrentReads() {
      return allowsConcurrentReads;
    }

    @Override
    public ByteBuffer read(long position, int lengthBytes) {
      mostInFlight.accumulateAndGet(inFlight.incrementAndGet(), Math::max);
      together.arriveAndAwaitAdvance();
      inFlight.decrementAndGet();
      return ByteBuffer.wrap(new byte[] {(byte) position});
    }

    @Override
    protected <T> T forward(ChannelCall<T> call) {
      throw new AssertionError("only reads are expected");
    }

    @Override
    public void close() {}
  }
}
