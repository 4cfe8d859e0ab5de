package io.lumeo.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.aio.IoLoopGroup;
import io.lumeo.nbd.ForwardingDevice;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;

/// Tests the client and server against an array model on every request path: inline, on a worker,
/// or with a reader handoff.
class NbdModelTest {
  private static final int SIZE = 3 << 20;
  private static final int OPERATIONS = 150;

  @SeededTest
  void remoteDeviceMatchesAnArrayModel(Random random) throws IOException {
    byte[] model = new byte[SIZE];
    try (var server =
            NbdServerFixture.of(
                new RandomlyBlockingDevice(new MemoryDevice(SIZE), random.nextLong()));
        var client = NbdClient.connect(server.address(), "disk");
        var second = NbdClient.connect(server.address(), "disk")) {
      for (int i = 0; i < OPERATIONS; i++) {
        step(random.nextBoolean() ? client : second, model, random);
      }
      assertThat(read(client, 0, SIZE)).isEqualTo(model);
      assertExtentsFit(client, model);
    }
  }

  private static void step(BlockDevice device, byte[] model, Random random) throws IOException {
    int maxLength = 1 << (random.nextInt(21) + 1);
    int length = 1 + random.nextInt(maxLength);
    int offset = random.nextInt(SIZE - length + 1);
    switch (random.nextInt(8)) {
      case 0, 1 -> {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        device.write(offset, MemorySegment.ofArray(bytes));
        System.arraycopy(bytes, 0, model, offset, length);
      }
      case 2 -> {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        device.writeThrough(offset, MemorySegment.ofArray(bytes));
        System.arraycopy(bytes, 0, model, offset, length);
      }
      case 3 -> {
        device.discard(offset, length);
        Arrays.fill(model, offset, offset + length, (byte) 0);
      }
      case 4 -> {
        var mode =
            random.nextBoolean() ? WriteZeroesMode.KEEP_ALLOCATED : WriteZeroesMode.MAY_PUNCH;
        device.writeZeroes(offset, length, mode);
        Arrays.fill(model, offset, offset + length, (byte) 0);
      }
      case 5 -> device.flush();
      default ->
          assertThat(read(device, offset, length))
              .isEqualTo(Arrays.copyOfRange(model, offset, offset + length));
    }
  }

  private static void assertExtentsFit(BlockDevice device, byte[] model) throws IOException {
    long[] end = {0};
    device.extents(
        0,
        SIZE,
        (offset, bytes, state) -> {
          assertThat(offset).isEqualTo(end[0]);
          end[0] = offset + bytes;
          if (state.readsAsZeroes()) {
            byte[] zeroes = Arrays.copyOfRange(model, (int) offset, (int) end[0]);
            assertThat(zeroes).containsOnly(0);
          }
          return true;
        });
    assertThat(end[0]).isEqualTo(SIZE);
  }

  private static byte[] read(BlockDevice device, long offset, int length) throws IOException {
    byte[] bytes = new byte[length];
    device.read(offset, MemorySegment.ofArray(bytes));
    return bytes;
  }

  /// Randomly serves, declines or partly serves non-blocking requests, and occasionally delays.
  private static final class RandomlyBlockingDevice extends ForwardingDevice {
    private final Random moods;

    RandomlyBlockingDevice(BlockDevice target, long seed) {
      super(target);
      this.moods = new Random(seed);
    }

    @Override
    public boolean tryRead(long offset, MemorySegment into) throws IOException {
      return moods.nextBoolean() && super.tryRead(offset, into);
    }

    @Override
    public void write(long offset, MemorySegment source) throws IOException {
      if (moods.nextInt(8) == 0) {
        LockSupport.parkNanos(2 * IoLoopGroup.TICK.toNanos()); // as a slow disk would
      }
      super.write(offset, source);
    }
  }
}
