package io.lumeo.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.aio.NativeBuffer;
import io.lumeo.block.aio.NativeBufferPool;
import java.lang.foreign.MemorySegment;
import org.junit.jupiter.api.Test;

class ServerHeuristicsTest {
  @Test
  void searchesForHolesGrowRareUntilOneIsFound() {
    var search = new HoleSearchBackoff();
    int searches = 0;
    for (int read = 0; read < 10_000; read++) {
      if (search.isDue()) {
        searches++;
        search.record(false);
      }
    }
    assertThat(searches).isBetween(30, 60);
    while (!search.isDue()) {}
    search.record(true);
    assertThat(search.isDue()).isTrue();
  }

  @Test
  void readsAreSlowUntilSomeWereFast() {
    var pace = new LatencyEstimator();
    assertThat(pace.isFast()).isFalse();
    for (int i = 0; i < 30; i++) {
      pace.record(2_000);
    }
    assertThat(pace.isFast()).isTrue();
    pace.record(1_000_000);
    assertThat(pace.isFast()).isFalse();
  }

  @Test
  void buffersAreReusedInLifoOrder() {
    var pool = new NativeBufferPool(1 << 20, NativeBuffer::new);
    var buffer = pool.acquire(5000);
    assertThat(buffer.sizeBytes()).isEqualTo(8192);
    assertThat(pool.heldBytes()).isEqualTo(8192);
    pool.release(buffer);
    assertThat(pool.idleBytes()).isEqualTo(8192);
    assertThat(pool.heldBytes()).isZero();
    assertThat(pool.acquire(4097)).isSameAs(buffer);
  }

  @Test
  void aPayloadOfAPowerOfTwoAndItsHeaderFitOneBuffer() {
    assertThat(NativeBufferPool.sizeBytes(1)).isEqualTo(8192);
    assertThat(NativeBufferPool.sizeBytes(8192)).isEqualTo(8192);
    assertThat(NativeBufferPool.sizeBytes(8193)).isEqualTo(12288);
    assertThat(NativeBufferPool.sizeBytes((1 << 20) + 32)).isEqualTo((1 << 20) + 4096);
    assertThat(NativeBufferPool.sizeBytes((1 << 20) + 4097)).isEqualTo((2 << 20) + 4096);
    var pool = new NativeBufferPool(0, NativeBuffer::new);
    for (int length = 1; length < 1 << 20; length += 4001) {
      int size = pool.acquire(length).sizeBytes();
      assertThat(size)
          .isEqualTo(NativeBufferPool.sizeBytes(length))
          .isBetween(length, 2 * length + 8192);
      assertThat(NativeBufferPool.sizeBytes(size)).isEqualTo(size);
    }
  }

  @Test
  void aBufferThatThePoolDropsLosesItsPagesWithoutACollection() {
    var pool = new NativeBufferPool(0, NativeBuffer::new);
    var buffer = pool.acquire(1 << 20);
    buffer.segment().fill((byte) 1);

    pool.release(buffer);

    var middle = buffer.slice(64 << 10, 896 << 10);
    assertThat(middle.mismatch(MemorySegment.ofArray(new byte[896 << 10]))).isEqualTo(-1);
  }

  @Test
  void poolLimitsIdleMemory() {
    var pool = new NativeBufferPool(8192, NativeBuffer::new);
    var first = pool.acquire(8192);
    var second = pool.acquire(8192);
    pool.release(first);
    pool.release(second);
    assertThat(pool.idleBytes()).isEqualTo(8192);
    assertThat(pool.acquire(8192)).isSameAs(first);
    assertThat(pool.acquire(8192)).isNotSameAs(second);
  }
}
