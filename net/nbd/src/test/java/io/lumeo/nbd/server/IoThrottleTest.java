package io.lumeo.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.IoLimits;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.nbd.NbdLimits;
import io.lumeo.nbd.NbdServerStatistics;
import io.lumeo.nbd.RawNbdClient;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.nbd.protocol.NbdCommand;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class IoThrottleTest {
  private static final long SECOND = 1_000_000_000;

  /// A request of 4 KiB waits for more than an hour.
  private static final IoLimits CRAWL = new IoLimits(0, 1);

  private NbdServerFixture fixture;

  @BeforeEach
  void start() throws IOException {
    fixture =
        NbdServerFixture.of(
            new MemoryDevice(NbdServerFixture.SIZE),
            NbdLimits.DEFAULT.withStall(Duration.ofDays(30)));
    fixture.exports.limit("disk", CRAWL);
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void stricterLimitDecidesAndReconnectingEarnsNoBurst() {
    var throttle = new IoThrottle(() -> 0);
    var limits = new IoLimits(2, 1000);
    assertThat(throttle.reserve("a", limits, 1, 0)).isZero();
    assertThat(throttle.reserve("a", limits, 1, 0)).isZero();
    throttle.removeIdle();
    assertThat(throttle.reserve("a", limits, 1, 0)).isEqualTo(SECOND / 2);
    assertThat(throttle.reserve("a", limits, 1, 6000)).isEqualTo(5 * SECOND);
    assertThat(throttle.reserve("b", limits, 1, 1000)).isZero();
  }

  @Test
  void connectionsShareTheLimitUnderAnyName() throws IOException {
    try (var first = fixture.simple();
        var second = RawNbdClient.simple(fixture.address(), "reconnect/disk")) {
      first.request(NbdCommand.READ, 0, 1, 0, 4096);
      awaitThrottled();
      // Alone, this byte would be within the burst.
      queueReadOfOneByte(second);

      fixture.advanceClock(Duration.ofSeconds(4096));
      assertThat(first.simpleReply().error()).isZero();
      assertThat(second.simpleReply().error()).isZero();
    }
  }

  @Test
  void waitingRequestDelaysNoFlushOrOtherVolumeAndEndsWithTheLimit() throws IOException {
    fixture.exports.with("other", new MemoryDevice(4096));
    try (var client = fixture.simple();
        var flusher = NbdClient.connect(fixture.address(), "disk");
        var other = NbdClient.connect(fixture.address(), "other")) {
      client.write(0, 1, 0, new byte[4096]);
      awaitThrottled();
      flusher.flush();
      other.write(0, MemorySegment.ofArray(new byte[4096]));
      assertThat(writes()).isZero();

      fixture.exports.limit("disk", IoLimits.NONE);
      assertThat(client.simpleReply()).isEqualTo(new RawNbdClient.SimpleReply(0, 1));
    }
  }

  @Test
  void largeRequestDelaysOtherConnectionsOnlyByASlice() throws IOException {
    try (var large = fixture.simple();
        var small = fixture.simple()) {
      large.request(NbdCommand.CACHE, 0, 1, 0, NbdServerFixture.SIZE);
      assertThat(large.simpleReply().error()).isZero();
      large.request(NbdCommand.READ, 0, 2, 0, NbdServerFixture.SIZE);
      awaitThrottled();
      queueReadOfOneByte(small);
      fixture.advanceClock(Duration.ofSeconds(IoThrottle.SLICE_BYTES));
      assertThat(small.simpleReply().error()).isZero();
    }
  }

  @Test
  void largeTrimUsesNoBandwidth() throws IOException {
    try (var client = NbdClient.connect(fixture.address(), "disk")) {
      client.discard(0, NbdServerFixture.SIZE);
      client.writeZeroes(0, NbdServerFixture.SIZE, WriteZeroesMode.MAY_PUNCH);
    }
    assertThat(throttledMicros(fixture.server.statistics())).isZero();
  }

  @Test
  void restartLeavesAWaitingWriteToBeSentAgain() throws IOException {
    try (var client = fixture.simple()) {
      client.write(0, 1, 0, new byte[4096]);
      awaitThrottled();
      fixture.server.closeForRestart();
      client.assertDisconnected();
    }
    assertThat(writes()).isZero();
  }

  @Test
  void waitingForTheLimitIsNoStall() throws IOException {
    try (var client = fixture.simple()) {
      client.request(NbdCommand.READ, 0, 1, 0, 4096);
      awaitThrottled();
      assertThat(fixture.server.statistics().exports().get("disk").io().hasPending()).isFalse();
    }
  }

  @Test
  void waitingForAPayloadIsNoStall() throws IOException {
    try (var client = fixture.simple()) {
      client.request(NbdCommand.WRITE, 0, 1, 0, 4096);
      awaitThrottled();
      fixture.exports.limit("disk", IoLimits.NONE);
      awaitPayloadReader();
      assertThat(fixture.server.statistics().exports().get("disk").io().hasPending()).isFalse();
    }
  }

  /// The bound follows from the order of events, so it holds on a machine of any speed.
  @Test
  void waitingForAPayloadIsNoPartOfTheLatency() throws IOException {
    fixture.exports.limit("disk", IoLimits.NONE);
    try (var client = fixture.simple()) {
      long startNanos = System.nanoTime();
      client.request(NbdCommand.WRITE, 0, 1, 0, 4096);
      awaitPayloadReader();
      long waitingSinceNanos = System.nanoTime();
      fixture.advanceClock(Duration.ZERO);
      long withheldNanos = System.nanoTime() - waitingSinceNanos;
      client.send(ByteBuffer.allocate(4096).position(4096));
      fixture.await(now -> now.exports().get("disk").io().writes().count() == 1);

      assertThat(fixture.server.statistics().exports().get("disk").io().writes().micros())
          .isLessThanOrEqualTo((System.nanoTime() - startNanos - withheldNanos) / 1000);
    }
  }

  private void awaitPayloadReader() {
    fixture.await(now -> now.bytesInFlight() > 0);
  }

  private void awaitThrottled() {
    fixture.await(now -> now.exports().containsKey("disk") && throttledMicros(now) > 0);
  }

  private long writes() {
    return fixture
        .server
        .statistics()
        .exports()
        .get("disk")
        .commands()
        .get(NbdCommand.WRITE)
        .requests();
  }

  private static long throttledMicros(NbdServerStatistics statistics) {
    return Objects.requireNonNull(statistics.exports().get("disk").io().throttledMicros());
  }

  /// Returns when the read has been charged: an invalid request in the same packet is answered
  /// then.
  private static void queueReadOfOneByte(RawNbdClient client) throws IOException {
    var invalid = RawNbdClient.requestBytes(99, 0, 8, 0, 0).flip();
    var read = RawNbdClient.requestBytes(NbdCommand.READ.type(), 0, 9, 0, 1).flip();
    client.send(ByteBuffer.allocate(invalid.limit() + read.limit()).put(invalid).put(read));
    assertThat(client.simpleReply().cookie()).isEqualTo(8);
  }
}
