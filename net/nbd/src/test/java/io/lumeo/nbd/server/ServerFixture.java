package io.lumeo.nbd.server;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.MemoryDevice;
import io.lumeo.nbd.Limits;
import io.lumeo.nbd.RawClient;
import io.lumeo.nbd.Statistics;
import io.lumeo.nbd.TestExports;
import io.lumeo.testing.Timeouts;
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
public final class ServerFixture implements AutoCloseable {
  public static final int SIZE = 4 << 20;

  private static final long LOOK_AGAIN_NANOS = Duration.ofMillis(2).toNanos();

  public final BlockDevice device;
  public final TestExports exports;
  public final NbdServer server;

  private final AtomicLong aheadNanos = new AtomicLong();
  private final AtomicLong rounds = new AtomicLong();

  private ServerFixture(
      BlockDevice device, Limits limits, IntFunction<Buffer> memory, Workers readers)
      throws IOException {
    this.device = device;
    this.exports = TestExports.of("disk", device);
    this.server =
        NbdServer.builder(exports)
            .listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .limits(limits)
            .memory(memory)
            .readers(readers)
            .clock(this::beginRound)
            .start();
  }

  public static ServerFixture ofMemory() throws IOException {
    return of(new MemoryDevice(SIZE));
  }

  public static ServerFixture of(BlockDevice device) throws IOException {
    return of(device, Limits.DEFAULT);
  }

  public static ServerFixture of(BlockDevice device, Limits limits) throws IOException {
    return new ServerFixture(device, limits, Buffer::new, Resources.unlimitedReaders());
  }

  static ServerFixture of(BlockDevice device, IntFunction<Buffer> memory, Workers readers)
      throws IOException {
    return new ServerFixture(device, Limits.DEFAULT, memory, readers);
  }

  public SocketAddress address() {
    return server.addresses().getFirst();
  }

  public RawClient simple() throws IOException {
    return RawClient.simple(address(), "disk");
  }

  public RawClient structured() throws IOException {
    return RawClient.structured(address(), "disk");
  }

  /// Waits for the expected statistics. The server updates them after the client sees the
  /// connection end.
  public void await(Predicate<Statistics> expected) {
    long deadline = System.nanoTime() + Timeouts.HANG.toNanos();
    while (!expected.test(server.statistics())) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("waited in vain: " + server.statistics());
      }
      LockSupport.parkNanos(LOOK_AGAIN_NANOS); // spinning would starve the server
    }
  }

  /// Advances the server's clock, and waits until it has checked every connection.
  void pass(Duration time) {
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
