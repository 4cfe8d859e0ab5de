package io.lumeo.block.stats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.MemoryDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class IoRecorderTest {
  private final AtomicLong nanos = new AtomicLong(-5_000);
  private final IoRecorder io = new IoRecorder(nanos::get);

  @Test
  void everyRequestIsInTheFirstBucketThatHoldsIt() {
    var random = new Random(83);
    var bounds = OperationCounters.BUCKET_BOUNDS_MICROS;
    var expected = new long[bounds.size() + 1];
    long totalMicros = 0;
    for (int i = 0; i < 2000; i++) {
      long micros = bounds.get(random.nextInt(bounds.size())) + random.nextInt(-1, 2);
      expected[(int) bounds.stream().filter(bound -> bound < micros).count()]++;
      totalMicros += micros;
      io.record(IoOperation.WRITE, 512, nanos.getAndAdd(micros * 1000));
    }

    assertThat(io.counters().writes())
        .isEqualTo(
            new OperationCounters(
                2000, 2000 * 512, totalMicros, Arrays.stream(expected).boxed().toList()));
    assertThat(io.counters().reads().count()).isZero();
    assertThat(io.counters().ageMicros()).isEqualTo(totalMicros);
  }

  @Test
  void aRequestIsVisibleWhileItHangsAndCountsIfItFails() {
    assertThatThrownBy(() ->
            io.measure(
                IoOperation.READ,
                4096,
                () -> {
                  nanos.addAndGet(7_000_000_000L);
                  assertThat(io.counters().oldestPendingMicros()).isEqualTo(7_000_000);
                  throw new IOException("bad sector");
                }))
        .hasMessage("bad sector");

    assertThat(io.counters().hasPending()).isFalse();
    assertThat(io.counters().reads())
        .extracting(OperationCounters::count, OperationCounters::bytes, OperationCounters::micros)
        .containsExactly(1L, 0L, 7_000_000L);
  }

  @Test
  void aMeteredDeviceCountsOnlyRequestsForTheDisk() throws IOException {
    var bytes = MemorySegment.ofArray(new byte[512]);
    try (var device = new MeteredDevice(new MemoryDevice(4096), io)) {
      device.write(0, bytes);
      device.writeThrough(512, bytes);
      device.read(0, bytes);
      device.readUncached(0, bytes);
      device.flush();
      var _ = device.tryRead(0, bytes);
      device.discard(0, 512);
    }

    assertThat(io.counters().byOperation().values())
        .extracting(OperationCounters::count)
        .containsExactly(2L, 2L, 1L);
  }
}
