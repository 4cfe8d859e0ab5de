package io.lumeo.nbd.server;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.aio.NativeBuffer;
import io.lumeo.nbd.NbdLimits;
import io.lumeo.nbd.NbdServerStatistics;
import io.lumeo.nbd.RawNbdClient;
import io.lumeo.nbd.TestExports;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/// A server of one export, "disk", on a TCP port.
public final class NbdServerFixture implements AutoCloseable {
  public static final int SIZE = 4 << 20;

  private static final long LOOK_AGAIN_NANOS = Duration.ofMillis(2).toNanos();

  public final BlockDevice device;
  public final TestExports exports;
  public final NbdServer server;

  private final AtomicLong aheadNanos = new AtomicLong();
  private final AtomicLong rounds = new AtomicLong();

  private NbdServerFixture(
      BlockDevice device,
      NbdLimits limits,
      IntFunction<NativeBuffer> memory,
      ElasticThreadPool threads)
      throws IOException {
    this.device = device;
    this.exports = TestExports.of("disk", device);
    this.server =
        NbdServer.builder(exports)
            .listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .limits(limits)
            .allocator(memory)
            .threads(threads)
            .clock(this::beginRound)
            .start();
  }

  public static NbdServerFixture ofMemory() throws IOException {
    return of(new MemoryDevice(SIZE));
  }

  public static NbdServerFixture of(BlockDevice device) throws IOException {
    return of(device, NbdLimits.DEFAULT);
  }

  public static NbdServerFixture of(BlockDevice device, NbdLimits limits) throws IOException {
    return new NbdServerFixture(
        device, limits, NativeBuffer::new, NbdServerContext.unlimitedThreads());
  }

  static NbdServerFixture of(
      BlockDevice device, IntFunction<NativeBuffer> memory, ElasticThreadPool threads)
      throws IOException {
    return new NbdServerFixture(device, NbdLimits.DEFAULT, memory, threads);
  }

  public SocketAddress address() {
    return server.addresses().getFirst();
  }

  public RawNbdClient simple() throws IOException {
    return RawNbdClient.simple(address(), "disk");
  }

  public RawNbdClient structured() throws IOException {
    return RawNbdClient.structured(address(), "disk");
  }

  /// Waits for the expected statistics. The server updates them after the client sees the
  /// connection end.
  public void await(Predicate<NbdServerStatistics> expected) {
    long deadline = System.nanoTime() + TestTimeouts.HANG.toNanos();
    while (!expected.test(server.statistics())) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("waited in vain: " + server.statistics());
      }
      LockSupport.parkNanos(LOOK_AGAIN_NANOS); // spinning would starve the server
    }
  }

  /// Advances the server's clock, and waits until it has checked every connection.
  void advanceClock(Duration time) {
    aheadNanos.addAndGet(time.toNanos());
    long before = rounds.get();
    await(_ -> rounds.get() >= before + 2);
  }

  private long beginRound() {
    rounds.incrementAndGet();
    return System.nanoTime() + aheadNanos.get();
  }

  @Override
  public void close() {
    server.close();
  }
}
