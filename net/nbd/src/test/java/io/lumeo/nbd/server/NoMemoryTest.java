package io.lumeo.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.aio.NativeBuffer;
import io.lumeo.nbd.GatedDevice;
import io.lumeo.nbd.RawNbdClient;
import io.lumeo.nbd.RawNbdClient.SimpleReply;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdError;
import io.lumeo.nbd.protocol.NbdProtocol;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// There is no memory for a buffer or a thread: one request fails, nothing stays counted, and the
/// connection lives.
class NoMemoryTest {
  private static final int MIB = 1 << 20;

  private final ScarceMemory memory = new ScarceMemory();
  private final ScarceThreads threads = new ScarceThreads();
  private final GatedDevice device = new GatedDevice(new MemoryDevice(NbdServerFixture.SIZE));
  private NbdServerFixture fixture;

  /// Memory that can run out.
  private static final class ScarceMemory implements IntFunction<NativeBuffer> {
    final AtomicInteger refusals = new AtomicInteger();
    volatile boolean isOut;

    @Override
    public NativeBuffer apply(int sizeBytes) {
      if (isOut) {
        refusals.incrementAndGet();
        throw new OutOfMemoryError("none left for the test");
      }
      return new NativeBuffer(sizeBytes);
    }
  }

  /// Threads that can run out.
  private static final class ScarceThreads extends ElasticThreadPool {
    final AtomicInteger refusals = new AtomicInteger();
    volatile boolean isOut;

    ScarceThreads() {
      super("scarce", Integer.MAX_VALUE);
    }

    @Override
    void execute(Runnable work) {
      if (isOut) {
        refusals.incrementAndGet();
        throw new OutOfMemoryError("unable to create a thread for the test");
      }
      super.execute(work);
    }
  }

  @BeforeEach
  void start() throws IOException {
    fixture = NbdServerFixture.of(device, memory, threads);
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  /// A client whose connection has its buffers, as its first reply shows.
  private RawNbdClient served() throws IOException {
    var client = fixture.simple();
    client.request(NbdCommand.READ, 0, 0, MIB, 1);
    assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 0));
    client.receive(1);
    return client;
  }

  private void assertNothingIsInFlight() {
    fixture.await(statistics -> statistics.bytesInFlight() == 0);
  }

  @Test
  void largeWriteFailsAloneAndItsPayloadIsSkipped() throws IOException {
    try (var client = served()) {
      memory.isOut = true;
      client.write(0, 1, MIB, new byte[2 * MIB]);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(NbdError.ENOMEM.code(), 1));
      assertNothingIsInFlight();

      memory.isOut = false;
      client.write(0, 2, MIB, new byte[2 * MIB]);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 2));
    }
    fixture.await(statistics -> statistics.connections() == 0);
  }

  @Test
  void aWriteThroughFailsAlone() throws IOException {
    try (var client = served()) {
      memory.isOut = true;
      client.write(NbdProtocol.CMD_FLAG_FUA, 1, MIB, new byte[16384]);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(NbdError.ENOMEM.code(), 1));
      assertNothingIsInFlight();

      memory.isOut = false;
      client.write(NbdProtocol.CMD_FLAG_FUA, 2, MIB, new byte[4096]);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 2));
    }
    fixture.await(statistics -> statistics.connections() == 0);
  }

  @Test
  void loopContinuesWithoutAHandoffThread() throws Exception {
    try (var client = served()) {
      threads.isOut = true;
      client.write(0, 1, 0, new byte[4096]);
      device.awaitWaiting(1);
      fixture.await(_ -> threads.refusals.get() > 1);
      device.release(1);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 1));
      assertNothingIsInFlight();

      client.write(0, 2, MIB, new byte[4096]);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 2));
    }
    fixture.await(statistics -> statistics.connections() == 0);
  }

  @Test
  void loopHandsOffOnceAThreadIsAvailable() throws Exception {
    try (var client = served()) {
      threads.isOut = true;
      client.write(0, 1, 0, new byte[4096]);
      device.awaitWaiting(1);
      fixture.await(_ -> threads.refusals.get() > 1);

      threads.isOut = false;
      client.write(0, 2, MIB, new byte[4096]);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 2));
      device.release(1);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 1));
      assertNothingIsInFlight();
    }
    fixture.await(statistics -> statistics.connections() == 0);
  }

  @Test
  void connectionWaitsForAReceiveBuffer() throws IOException {
    memory.isOut = true;
    try (var client = fixture.simple()) {
      client.write(0, 1, MIB, new byte[4096]);
      fixture.await(_ -> memory.refusals.get() > 1);

      memory.isOut = false;
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 1));
    }
  }

  @Test
  void clientIsRejectedIfNoThreadIsAvailable() throws IOException {
    threads.isOut = true;
    try (var client = new RawNbdClient(fixture.address())) {
      client.assertDisconnected();
    }
    fixture.await(statistics -> statistics.connections() == 0);
    threads.isOut = false;
    served().close();
  }
}
