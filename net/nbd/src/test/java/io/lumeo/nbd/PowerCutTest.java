package io.lumeo.nbd;

import static io.lumeo.nbd.protocol.NbdProtocol.CMD_FLAG_FUA;
import static io.lumeo.nbd.protocol.NbdProtocol.CMD_FLAG_NO_HOLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.nbd.RawNbdClient.SimpleReply;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.server.NbdServerFixture;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.SimulatedClock;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Simulates a power failure right after a reply; everything acknowledged as durable must survive.
/// The export is a thin pool on two crashing disks.
class PowerCutTest {
  private static final int SIZE = 4 << 20;
  private static final int BLOCK = 64 << 10;
  private static final int CRASHES = 40;
  private static final ThinDeviceId VOLUME = new ThinDeviceId(0);

  /// A request that changes bytes. None starts or ends at a data block's border.
  enum Request {
    SMALL_WRITE(NbdCommand.WRITE, 0, 4096),
    WRITE_OVER_A_BORDER(NbdCommand.WRITE, 0, BLOCK),
    LARGE_WRITE(NbdCommand.WRITE, 0, 2 << 20),
    TRIM(NbdCommand.TRIM, 0, 1 << 20),
    WRITE_ZEROES(NbdCommand.WRITE_ZEROES, 0, 1 << 20),
    WRITE_ZEROES_WITHOUT_HOLES(NbdCommand.WRITE_ZEROES, CMD_FLAG_NO_HOLE, 1 << 20);

    private static final int OFFSET = 3 * BLOCK + 512;

    private final NbdCommand command;
    private final int flags;
    private final int lengthBytes;

    Request(NbdCommand command, int flags, int lengthBytes) {
      this.command = command;
      this.flags = flags;
      this.lengthBytes = lengthBytes;
    }

    /// Returns the range's content after the request.
    private byte[] bytes() {
      var bytes = new byte[lengthBytes];
      if (command == NbdCommand.WRITE) {
        new Random(lengthBytes).nextBytes(bytes);
      }
      return bytes;
    }

    /// Sends the request with additional flags and waits for the reply.
    void send(RawNbdClient client, int moreFlags) throws IOException {
      if (command == NbdCommand.WRITE) {
        client.write(flags | moreFlags, 1, OFFSET, bytes());
      } else {
        client.request(command, flags | moreFlags, 1, OFFSET, lengthBytes);
      }
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 1));
    }

    byte[] appliedTo(byte[] content) {
      byte[] changed = content.clone();
      ByteBuffer.wrap(changed).put(OFFSET, bytes());
      return changed;
    }

    /// Returns the result in shared blocks, where a trim leaves partly covered blocks unchanged.
    byte[] appliedToShared(byte[] content) {
      if (command != NbdCommand.TRIM) {
        return appliedTo(content);
      }
      byte[] changed = content.clone();
      int end = (OFFSET + lengthBytes) / BLOCK * BLOCK;
      Arrays.fill(changed, (OFFSET + BLOCK - 1) / BLOCK * BLOCK, end, (byte) 0);
      return changed;
    }
  }

  private final Random random = new Random(20);
  private final CrashingDisk metadata = new CrashingDisk(1 << 20);
  private final CrashingDisk data = new CrashingDisk(4 * SIZE);
  private final byte[] old = new byte[SIZE];
  private ThinPool pool;
  private NbdServerFixture server;

  @BeforeEach
  void serveAPool() throws IOException {
    ThinPool.format(metadata, data, BLOCK);
    pool = ThinPool.open(metadata, data, PoolOptions.DEFAULT, new FrozenClock());
    pool.createThin(VOLUME);
    pool.commit();
    server = NbdServerFixture.of(pool.openDevice(VOLUME, SIZE, false, null));
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
    pool.close();
  }

  @ParameterizedTest
  @EnumSource
  void fuaRequestSurvivesInHoles(Request request) throws IOException {
    sendAlone(request, CMD_FLAG_FUA);

    assertEveryCrashLeaves(request.appliedTo(old));
  }

  @ParameterizedTest
  @EnumSource
  void fuaRequestSurvivesInMappedBlocks(Request request) throws IOException {
    fill();

    sendAlone(request, CMD_FLAG_FUA);

    assertEveryCrashLeaves(request.appliedTo(old));
  }

  @ParameterizedTest
  @EnumSource
  void fuaRequestSurvivesInSharedBlocks(Request request) throws IOException {
    fill();
    var snapshot = new ThinDeviceId(1);
    pool.createSnapshot(snapshot, VOLUME);
    pool.commit();

    sendAlone(request, CMD_FLAG_FUA);

    assertEveryCrashLeaves(request.appliedToShared(old));
    for (int i = 0; i < CRASHES; i++) {
      assertThat(Arrays.equals(afterACrash(snapshot), old)).as("the snapshot").isTrue();
    }
  }

  /// So the tests above would notice a server that forgets the flag.
  @ParameterizedTest
  @EnumSource
  void requestWithoutFuaMayBeLost(Request request) throws IOException {
    fill();

    sendAlone(request, 0);

    assertSomeCrashLoses(request.appliedTo(old));
  }

  /// The multi-conn guarantee: a flush covers completed requests of all connections.
  @ParameterizedTest
  @EnumSource
  void flushCoversWritesOfOtherConnections(Request request) throws IOException {
    fill();
    try (var one = server.simple();
        var other = server.simple()) {
      request.send(one, 0);
      assertSomeCrashLoses(request.appliedTo(old));

      other.request(NbdCommand.FLUSH, 0, 2, 0, 0);
      assertThat(other.simpleReply()).isEqualTo(new SimpleReply(0, 2));

      assertEveryCrashLeaves(request.appliedTo(old));
    }
  }

  @Test
  void fuaCoversWritesOfOtherConnections() throws IOException {
    fill();
    try (var one = server.simple();
        var other = server.simple()) {
      Request.SMALL_WRITE.send(one, 0);
      Request.SMALL_WRITE.send(other, CMD_FLAG_FUA);

      assertEveryCrashLeaves(Request.SMALL_WRITE.appliedTo(old));
    }
  }

  /// Maps the whole volume, durably.
  private void fill() throws IOException {
    random.nextBytes(old);
    server.device.write(0, MemorySegment.ofArray(old));
    server.device.flush();
  }

  private void sendAlone(Request request, int flags) throws IOException {
    try (var client = server.simple()) {
      request.send(client, flags);
    }
  }

  private void assertEveryCrashLeaves(byte[] expected) throws IOException {
    for (int i = 0; i < CRASHES; i++) {
      assertThat(Arrays.mismatch(afterACrash(VOLUME), expected))
          .as("first difference")
          .isNegative();
    }
  }

  private void assertSomeCrashLoses(byte[] expected) throws IOException {
    boolean lost = false;
    for (int i = 0; i < CRASHES && !lost; i++) {
      lost = !Arrays.equals(afterACrash(VOLUME), expected);
    }
    assertThat(lost).as("a crash that loses what was not flushed").isTrue();
  }

  /// Returns a device's content after a simulated power failure.
  private byte[] afterACrash(ThinDeviceId id) throws IOException {
    byte[] found = new byte[SIZE];
    try (var reopened =
            ThinPool.open(
                metadata.crash(random),
                data.crash(random),
                PoolOptions.DEFAULT,
                new FrozenClock());
        var device = reopened.openDevice(id, SIZE, true, null)) {
      device.read(0, MemorySegment.ofArray(found));
    }
    return found;
  }

  /// A clock that never triggers a scheduled commit.
  private record FrozenClock(SimulatedClock time) implements PoolClock {
    FrozenClock() {
      this(new SimulatedClock());
    }

    @Override
    public Instant now() {
      return time.now();
    }

    @Override
    public ScheduledTask schedule(Duration delay, Runnable action) {
      var scheduled = time.schedule(delay, action);
      return scheduled::cancel;
    }
  }
}
