package io.lumeo.nbd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.aio.NativeBufferPool;
import io.lumeo.nbd.RawNbdClient.SimpleReply;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdError;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.nbd.server.NbdServer;
import io.lumeo.nbd.server.NbdServerFixture;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Every wait here is for a state that must come and then stays, however threads are scheduled and
/// however much the kernel buffers.
class NbdLimitsTest {
  private static final Duration SHORT = Duration.ofMillis(100);
  private static final int MIB = 1 << 20;

  /// More than the sockets hold: the kernel grants the server at most 2 MiB, twice what it asks
  /// for.
  private static final int UNREAD_BYTES = 4 * MIB;

  private static final NbdLimits PATIENT =
      NbdLimits.DEFAULT.withHandshake(Duration.ofDays(1)).withStall(Duration.ofDays(1));

  @Test
  void idleHandshakesDoNotLockOutClients() throws IOException {
    try (var server = NbdServerFixture.of(new MemoryDevice(4096), PATIENT.withConnections(3, 3));
        var idle = server.simple();
        var oldest = RawNbdClient.negotiating(server.address());
        var younger = RawNbdClient.negotiating(server.address());
        var newcomer = server.simple()) {
      oldest.assertDisconnected();
      younger.go("disk");
      assertServed(idle, younger, newcomer);
      assertThat(server.server.statistics().evicted()).isOne();
    }
  }

  @Test
  void fullTcpPortDoesNotAffectTheUnixSocket(@TempDir Path directory) throws IOException {
    var socket = UnixDomainSocketAddress.of(directory.resolve("nbd.sock"));
    try (var server =
            NbdServer.builder(TestExports.of("disk", new MemoryDevice(4096)))
                .listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .listen(socket)
                .limits(PATIENT.withConnections(1, 1))
                .start();
        var first = RawNbdClient.simple(server.addresses().getFirst(), "disk");
        var second = new RawNbdClient(server.addresses().getFirst());
        var local = RawNbdClient.simple(socket, "disk")) {
      second.assertDisconnected();
      assertServed(first, local);
      assertThat(server.statistics().refused()).isOne();
    }
  }

  @Test
  void closedConnectionFreesItsSlot() throws IOException {
    try (var server = NbdServerFixture.of(new MemoryDevice(4096), PATIENT.withConnections(1, 1))) {
      server.simple().close();
      server.await(statistics -> statistics.connections() == 0);
      try (var next = server.simple()) {
        assertServed(next);
      }
    }
  }

  private static void assertServed(RawNbdClient... clients) throws IOException {
    for (var client : clients) {
      client.request(NbdCommand.FLUSH, 0, 1, 0, 0);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 1));
    }
  }

  @Test
  void aClientThatLeavesAPayloadUnfinishedIsDropped() throws IOException {
    var limits = PATIENT.withStall(SHORT);
    try (var server = NbdServerFixture.of(new MemoryDevice(8 * MIB), limits)) {
      for (int sent : new int[] {0, 100}) {
        for (int announced : new int[] {4096, MIB}) {
          try (var client = server.simple()) {
            client.request(1, 0, 1, 0, announced, new byte[sent]);
            client.assertDisconnected();
          }
        }
      }
      try (var client = server.simple()) {
        client.send(ByteBuffer.allocate(3).put(new byte[3])); // not even a header
        client.assertDisconnected();
      }
      server.await(statistics -> statistics.stalled() == 5);
      assertThat(server.server.statistics().bytesInFlight()).isZero();
    }
  }

  @Test
  void clientThatDoesNotReadRepliesIsDropped() throws IOException {
    var limits = PATIENT.withStall(SHORT);
    try (var server = NbdServerFixture.of(new MemoryDevice(UNREAD_BYTES), limits);
        var greedy = requestWithoutReading(server)) {
      server.await(statistics -> statistics.stalled() == 1);
      assertThatThrownBy(() -> greedy.receive(UNREAD_BYTES)).isInstanceOf(IOException.class);
    }
  }

  /// Creates a client whose reply cannot be sent completely, so the server keeps its buffer.
  private static RawNbdClient requestWithoutReading(NbdServerFixture server) throws IOException {
    var client = server.simple();
    client.fixReceiveBuffer(256 << 10);
    client.request(NbdCommand.READ, 0, 1, 0, UNREAD_BYTES);
    return client;
  }

  @Test
  void noMoreRequestsAreReadThanMayBeInFlight() throws Exception {
    var device = new GatedDevice(new MemoryDevice(NbdServerFixture.SIZE));
    var limits = PATIENT.withInFlight(4, 64 * MIB, 128L * MIB);
    try (var server = NbdServerFixture.of(device, limits);
        var client = server.simple();
        var other = server.simple()) {
      for (int i = 0; i < 10; i++) {
        client.request(NbdCommand.READ, 0, i, 0, 1);
      }
      device.awaitWaiting(4);
      other.request(NbdCommand.READ, 0, 1, 8192, 1);
      assertThat(other.simpleReply()).as("others are served").isEqualTo(new SimpleReply(0, 1));
      device.release(10);
      Set<Long> cookies = new HashSet<>();
      for (int i = 0; i < 10; i++) {
        cookies.add(client.simpleReply().cookie());
        client.receive(1);
      }
      assertThat(cookies).hasSize(10);
    }
  }

  @Test
  void inlineWritesRespectTheLimit() throws Exception {
    var device = new GatedDevice(new MemoryDevice(NbdServerFixture.SIZE));
    var limits = PATIENT.withInFlight(2, 64 * MIB, 128L * MIB);
    try (var server = NbdServerFixture.of(device, limits);
        var client = server.simple()) {
      for (int i = 0; i < 10; i++) {
        client.write(0, i, 0, (byte) 1);
      }
      device.awaitWaiting(2);
      device.release(10);
      for (int i = 0; i < 10; i++) {
        assertThat(client.simpleReply().error()).isZero();
      }
    }
  }

  @Test
  void repliesAreSentWhileAWriteWithoutMemoryWaits() throws Exception {
    var device = new GatedDevice(new MemoryDevice(NbdServerFixture.SIZE));
    int all = NativeBufferPool.sizeBytes(MIB);
    var limits = PATIENT.withPayloadBytes(MIB).withInFlight(100, all, all);
    try (var server = NbdServerFixture.of(device, limits);
        var greedy = server.simple();
        var client = server.simple()) {
      greedy.request(NbdCommand.READ, 0, 1, 0, MIB);
      device.awaitWaiting(1);
      var done = RawNbdClient.requestBytes(NbdCommand.READ.type(), 0, 2, 8192, 0);
      var waits = RawNbdClient.requestBytes(NbdCommand.WRITE.type(), 0, 3, 0, 1, (byte) 1);
      client.send(
          ByteBuffer.allocate(done.position() + waits.position())
              .put(done.flip())
              .put(waits.flip()));
      device.awaitWaiting(1);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 2));
      device.release(2);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 3));
      assertThat(greedy.simpleReply().error()).isZero();
      greedy.receive(MIB);
    }
  }

  /// They hold their share of memory, but other clients' requests complete immediately.
  @Test
  void clientsThatReadNoRepliesDoNotBlockOthers() throws Exception {
    var device = new MemoryDevice(UNREAD_BYTES);
    long budget = 2L * NativeBufferPool.sizeBytes(UNREAD_BYTES);
    var limits = PATIENT.withPayloadBytes(UNREAD_BYTES).withInFlight(100, UNREAD_BYTES, budget);
    byte[] bytes = new byte[MIB];
    new Random(5).nextBytes(bytes);
    device.write(MIB, MemorySegment.ofArray(bytes));
    try (var server = NbdServerFixture.of(device, limits);
        var other = server.structured()) {
      var greedy = new ArrayList<RawNbdClient>();
      for (int i = 0; i < 3; i++) { // two take all the memory, the third finds none
        greedy.add(requestWithoutReading(server));
        assertThat(greedy.getLast().simpleReply().error()).as("the reply has begun").isZero();
      }
      assertThat(server.server.statistics().bytesInFlight()).isEqualTo(budget);

      int whole = NbdProtocol.CMD_FLAG_DF;
      other.request(NbdCommand.READ, whole, 1, MIB, MIB);
      assertThat(other.chunk().data()).isEqualTo(bytes);
      other.request(NbdCommand.READ, 0, 2, MIB, MIB);
      assertThat(other.chunk().data()).isEqualTo(bytes);
      other.request(NbdCommand.BLOCK_STATUS, 0, 3, 0, UNREAD_BYTES);
      assertThat(other.chunk().type()).isEqualTo(NbdProtocol.CHUNK_BLOCK_STATUS);
      other.request(NbdCommand.CACHE, 0, 4, 0, MIB);
      assertThat(other.simpleReply()).isEqualTo(new SimpleReply(0, 4));
      other.write(NbdProtocol.CMD_FLAG_FUA, 5, 2 * MIB, bytes);
      assertThat(other.simpleReply()).isEqualTo(new SimpleReply(0, 5));

      assertThat(server.server.statistics().bytesInFlight()).isEqualTo(budget);
      // The write releases its buffer after its reply.
      server.await(now -> now.bufferBytes() <= budget + NativeBufferPool.sizeBytes(MIB / 2));
      for (var client : greedy) {
        client.close();
      }
      server.await(now -> now.bytesInFlight() == 0);
    }
  }

  /// A read without memory, on a device that fails at the start or midway, after the header has
  /// announced the full length.
  @Test
  void streamedReadFailsWithAnErrorOrADisconnect() throws Exception {
    var gate = new GatedDevice(new MemoryDevice(NbdServerFixture.SIZE));
    var device =
        new ForwardingDevice(gate) {
          @Override
          public boolean tryRead(long offset, MemorySegment into) {
            return false;
          }

          @Override
          public void read(long offset, MemorySegment into) throws IOException {
            if (offset < 2 * MIB && offset + into.byteSize() > 2 * MIB - 1) {
              throw new StorageException.Unavailable("a sector cannot be read");
            }
            super.read(offset, into);
          }
        };
    var limits = PATIENT.withPayloadBytes(MIB).withInFlight(100, MIB, MIB);
    try (var server = NbdServerFixture.of(device, limits);
        var greedy = server.simple();
        var client = server.simple()) {
      greedy.request(NbdCommand.READ, 0, 1, 0, MIB);
      gate.awaitWaiting(1);
      client.request(NbdCommand.READ, 0, 1, 2 * MIB - 1, MIB);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(NbdError.EIO.code(), 1));
      client.request(NbdCommand.READ, 0, 2, 2 * MIB, MIB);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 2));
      client.receive(MIB);
      client.request(NbdCommand.READ, 0, 3, MIB + 4096, MIB);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 3));
      assertThatThrownBy(() -> client.receive(MIB)).isInstanceOf(IOException.class);
      server.await(statistics -> statistics.connections() == 1);
      gate.release(1);
      assertThat(greedy.simpleReply()).isEqualTo(new SimpleReply(0, 1));
      greedy.receive(MIB);
    }
  }

  /// Like writes to a full pool, which may wait indefinitely while other exports are unaffected.
  @Test
  void writesThatWaitForTheDeviceLeaveMemoryToOthers() throws Exception {
    var device = new GatedDevice(new MemoryDevice(NbdServerFixture.SIZE));
    long budget = 3L * NativeBufferPool.sizeBytes(MIB);
    var limits = PATIENT.withPayloadBytes(MIB).withInFlight(1, MIB, budget);
    try (var server = NbdServerFixture.of(device, limits);
        var other = server.simple()) {
      var waiting = new ArrayList<RawNbdClient>();
      for (int i = 0; i < 3; i++) {
        waiting.add(server.simple());
        // The third is streamed, and its unread remainder fits in any socket.
        waiting.getLast().write(0, i, 0, new byte[MIB / 2 + 8192]);
        device.awaitWaiting(1);
      }

      other.request(NbdCommand.READ, 0, 10, MIB, MIB);
      assertThat(other.simpleReply()).isEqualTo(new SimpleReply(0, 10));
      other.receive(MIB);
      other.write(0, 11, MIB, new byte[MIB]);
      assertThat(other.simpleReply()).isEqualTo(new SimpleReply(0, 11));
      other.write(NbdProtocol.CMD_FLAG_FUA, 12, MIB, new byte[4096]);
      assertThat(other.simpleReply()).isEqualTo(new SimpleReply(0, 12));

      device.release(3);
      for (int i = 0; i < 3; i++) {
        assertThat(waiting.get(i).simpleReply()).isEqualTo(new SimpleReply(0, i));
        waiting.get(i).close();
      }
    }
  }

  /// All the memory there is serves the largest read, so that writes have their connection's only.
  @Test
  void largeWriteSucceedsWithoutMemory() throws Exception {
    var flushes = new AtomicInteger();
    var device =
        new ForwardingDevice(new MemoryDevice(NbdServerFixture.SIZE)) {
          @Override
          public void write(long offset, MemorySegment source) throws IOException {
            if (offset == 0) {
              throw new StorageException.OutOfSpace("the first bytes have no space");
            }
            super.write(offset, source);
          }

          @Override
          public void flush() throws IOException {
            flushes.incrementAndGet();
            super.flush();
          }
        };
    var limits = PATIENT.withPayloadBytes(2 * MIB).withInFlight(100, 2 * MIB, 2 * MIB);
    try (var server = NbdServerFixture.of(device, limits);
        var client = server.simple()) {
      byte[] written = new byte[2 * MIB];
      new Random(7).nextBytes(written);
      client.write(NbdProtocol.CMD_FLAG_FUA, 1, 12_345, written);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 1));
      assertThat(flushes).hasValue(1);
      client.write(0, 2, 0, written);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(NbdError.ENOSPC.code(), 2));
      client.request(NbdCommand.READ, 0, 3, 12_345, 2 * MIB);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 3));
      assertThat(client.receive(2 * MIB).array()).isEqualTo(written);
      server.await(statistics -> statistics.bytesInFlight() == 0);
    }
  }

  /// Sizes just above a power of two have the largest buffer overhead.
  @Test
  void accountedMemoryMatchesActualMemory() throws Exception {
    int length = MIB / 2 + 8192;
    int held = NativeBufferPool.sizeBytes(length + 32);
    var device = new GatedDevice(new MemoryDevice(NbdServerFixture.SIZE));
    long budget = 8L * MIB;
    var limits = PATIENT.withPayloadBytes(MIB).withInFlight(100, 4 * MIB, budget);
    try (var server = NbdServerFixture.of(device, limits)) {
      var clients = new ArrayList<RawNbdClient>();
      for (int i = 0; i < 5; i++) {
        var client = server.structured();
        clients.add(client);
        for (int cookie = 0; cookie < 4; cookie++) {
          client.request(NbdCommand.READ, NbdProtocol.CMD_FLAG_DF, cookie, 0, length);
        }
      }
      int fitting = (int) (budget / held);
      device.awaitWaiting(fitting);
      // Five connections have their own buffers, which requests without memory use.
      server.await(statistics ->
          statistics.bytesInFlight() == (long) fitting * held
              && statistics.bufferBytes() >= (long) fitting * held
              && statistics.bufferBytes() <= (long) fitting * held + 5 * (MIB / 2));
      device.release(20);
      for (var client : clients) {
        for (int i = 0; i < 4; i++) {
          client.chunk();
        }
        client.close();
      }
      server.await(statistics -> statistics.bufferBytes() == 0);
      assertThat(server.server.statistics().bytesInFlight()).isZero();
    }
  }

  @Test
  void connectionsTakeNoThreadAndNoBufferOfTheirOwn() throws Exception {
    var used = ConcurrentHashMap.<Thread>newKeySet();
    var device =
        new ForwardingDevice(new MemoryDevice(4 * MIB)) {
          @Override
          public boolean tryRead(long offset, MemorySegment into) throws IOException {
            used.add(Thread.currentThread());
            return super.tryRead(offset, into);
          }
        };
    try (var server = NbdServerFixture.of(device)) {
      var clients = new ArrayList<RawNbdClient>();
      for (int i = 0; i < 200; i++) {
        clients.add(server.simple());
        clients.getLast().request(NbdCommand.READ, 0, 1, 0, 4096);
        assertThat(clients.getLast().simpleReply()).isEqualTo(new SimpleReply(0, 1));
        clients.getLast().receive(4096);
      }
      server.await(statistics -> statistics.bufferBytes() == 0);
      // A loop also changes its thread if that is preempted.
      assertThat(used).isNotEmpty().hasSizeLessThan(50);
      for (var client : clients) {
        client.close();
      }
    }
  }

  @Test
  void unreasonableLimitsAreRefused() {
    assertThatThrownBy(() -> NbdLimits.DEFAULT.withConnections(0, 1))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("connections must be positive, not 0");
    assertThatThrownBy(() -> NbdLimits.DEFAULT.withPayloadBytes(4096))
        .hasMessageContaining("at least 1 MiB");
    assertThatThrownBy(() -> NbdLimits.DEFAULT.withInFlight(1, 4096, 4096))
        .hasMessageContaining("payloadBytes");
    assertThatThrownBy(() -> NbdLimits.DEFAULT.withStall(Duration.ZERO))
        .hasMessageContaining("stall");
    assertThatThrownBy(() -> NbdLimits.DEFAULT.withHandshake(Duration.ZERO))
        .hasMessageContaining("handshake");
    assertThatThrownBy(() -> NbdLimits.DEFAULT.withShutdown(Duration.ofNanos(-1)))
        .hasMessageContaining("shutdown");
  }
}
