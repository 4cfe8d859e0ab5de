package io.lumeo.block.aio;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class NativeBufferPoolTest {
  private static final int MAX_IDLE_BYTES = 1 << 20;

  private int allocations;

  private final NativeBufferPool pool =
      new NativeBufferPool(
          MAX_IDLE_BYTES,
          sizeBytes -> {
            allocations++;
            return new NativeBuffer(sizeBytes);
          });

  @Test
  void aWorkloadThatFitsStopsAllocatingWhateverCameBefore() {
    var random = new Random(1);
    for (int workload = 0; workload < 200; workload++) {
      int lengthBytes = 4096 << random.nextInt(7);
      int count = 1 + random.nextInt(MAX_IDLE_BYTES / NativeBufferPool.sizeBytes(lengthBytes));
      use(count, lengthBytes);
      use(count, lengthBytes);

      allocations = 0;
      use(count, lengthBytes);

      assertThat(allocations).isZero();
      assertThat(pool.idleBytes()).isLessThanOrEqualTo(MAX_IDLE_BYTES);
      assertThat(pool.heldBytes()).isZero();
    }
  }

  private void use(int count, int lengthBytes) {
    Stream.generate(() -> pool.acquire(lengthBytes)).limit(count).toList().forEach(pool::release);
  }
}
