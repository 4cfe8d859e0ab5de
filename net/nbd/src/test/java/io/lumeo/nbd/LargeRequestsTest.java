package io.lumeo.nbd;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.ExtentState;
import io.lumeo.nbd.RawNbdClient.SimpleReply;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.nbd.server.NbdServerFixture;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests requests of the protocol's maximum length, which is negative as a signed number, on a thin
/// volume of 8 GiB. They must affect exactly the requested range.
class LargeRequestsTest {
  private static final long SIZE = 8L << 30;
  private static final int BLOCK = 64 << 10;
  private static final long LONGEST = 0xffff_ffffL;
  private static final int MAX_DESCRIPTORS = 8192;
  private static final int EINVAL = 22;
  private static final ThinDeviceId VOLUME = new ThinDeviceId(0);

  private ThinPool pool;
  private NbdServerFixture server;

  @BeforeEach
  void serveAPool() throws IOException {
    var metadata = new CrashingDisk(16 << 20);
    var data = new CrashingDisk(2L << 30);
    ThinPool.format(metadata, data, BLOCK);
    pool = ThinPool.open(metadata, data, PoolOptions.DEFAULT, PoolClock.system());
    pool.createThin(VOLUME);
    server = NbdServerFixture.of(pool.openDevice(VOLUME, SIZE, false, null));
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
    pool.close();
  }

  /// A reported extent: its offset, length and flags.
  private record ReportedExtent(long offset, long lengthBytes, int flags) {
    boolean isHole() {
      return (flags & NbdProtocol.STATE_HOLE) != 0;
    }
  }

  /// Exactly the advertised maximum.
  @Test
  void writeOfTheMaximumPayloadIsAccepted() throws IOException {
    var payload = new byte[32 << 20];
    new Random(1).nextBytes(payload);
    try (var client = server.simple()) {
      client.write(0, 1, 7, payload);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 1));
      client.request(NbdCommand.READ, 0, 2, 7, payload.length);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 2));
      assertThat(Arrays.equals(client.receive(payload.length).array(), payload)).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {Integer.MAX_VALUE, 1L << 31, (1L << 31) + 1, LONGEST - 511, LONGEST})
  void trimFreesTheWholeRangeAndNothingBeyond(long lengthBytes) throws IOException {
    clears(NbdCommand.TRIM, lengthBytes);
  }

  @ParameterizedTest
  @ValueSource(longs = {Integer.MAX_VALUE, 1L << 31, (1L << 31) + 1, LONGEST - 511, LONGEST})
  void writeZeroesClearsTheWholeRangeAndNothingBeyond(long lengthBytes) throws IOException {
    clears(NbdCommand.WRITE_ZEROES, lengthBytes);
  }

  private void clears(NbdCommand command, long lengthBytes) throws IOException {
    long offset = 3L * BLOCK + 100;
    long end = offset + lengthBytes;
    long[] whole = {10L * BLOCK, (1L << 31) - BLOCK, (end / BLOCK - 1) * BLOCK};
    long beyond = (end / BLOCK + 1) * BLOCK;
    for (long block : whole) {
      mark(block);
    }
    mark(offset / BLOCK * BLOCK);
    mark(end / BLOCK * BLOCK);
    mark(beyond);

    try (var client = server.structured()) {
      client.request(command, 0, 1, offset, lengthBytes);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 1));
    }

    for (long block : whole) {
      assertThat(read(block, BLOCK)).as("the block at %d", block).containsOnly(0);
    }
    assertThat(read(offset - 100, 100)).as("before the range").containsOnly(1);
    assertThat(read(offset, BLOCK - 100)).as("from its first byte").containsOnly(0);
    int inLast = (int) (end % BLOCK);
    assertThat(read(end - inLast, inLast)).as("up to its last byte").containsOnly(0);
    assertThat(read(end, BLOCK - inLast)).as("after the range").containsOnly(1);
    assertThat(read(beyond, BLOCK)).as("the block after").containsOnly(1);
    assertThat(pool.details(VOLUME).mappedBlocks()).as("blocks that are left").isEqualTo(3);
  }

  @Test
  void statusOfTheMaximumRangeIsReported() throws IOException {
    mark(1L << 30);
    mark(LONGEST / BLOCK * BLOCK);
    mark(6L << 30);
    try (var client = server.structured()) {
      assertThat(status(client, 0, LONGEST, 0))
          .containsExactly(
              new ReportedExtent(0, 1L << 30, 3),
              new ReportedExtent(1L << 30, BLOCK, 0),
              new ReportedExtent((1L << 30) + BLOCK, (3L << 30) - 2 * BLOCK, 3),
              new ReportedExtent((4L << 30) - BLOCK, BLOCK - 1, 0));
      assertThat(status(client, (2L << 30) + 1, LONGEST, NbdProtocol.CMD_FLAG_REQ_ONE))
          .containsExactly(new ReportedExtent((2L << 30) + 1, (2L << 30) - BLOCK - 1, 3));
    }
  }

  @Test
  void theStatusOfOneHoleOfTheLongestRangeIsOneExtent() throws IOException {
    try (var client = server.structured()) {
      assertThat(status(client, 1, LONGEST, 0)).containsExactly(new ReportedExtent(1, LONGEST, 3));
      assertThat(status(client, SIZE - LONGEST, LONGEST, 0))
          .containsExactly(new ReportedExtent(SIZE - LONGEST, LONGEST, 3));
    }
  }

  /// The reply has the maximum size, and the client continues from its end.
  @Test
  void statusOfManyExtentsSpansSeveralReplies() throws IOException {
    int marks = 10_000;
    for (int i = 0; i < marks; i++) {
      server.device.write(2L * i * BLOCK, MemorySegment.ofArray(new byte[] {1}));
    }
    var reported = new ArrayList<ReportedExtent>();
    try (var client = server.structured()) {
      var first = status(client, 0, LONGEST, 0);
      assertThat(first).hasSize(MAX_DESCRIPTORS);
      reported.addAll(first);
      for (long at = end(first); at < LONGEST; at = end(reported)) {
        reported.addAll(status(client, at, LONGEST - at, 0));
      }
    }
    assertThat(reported).hasSize(2 * marks);
    for (int i = 0; i < marks; i++) {
      assertThat(reported.get(2 * i)).isEqualTo(new ReportedExtent(2L * i * BLOCK, BLOCK, 0));
      assertThat(reported.get(2 * i + 1).isHole()).isTrue();
    }

    var data = new ArrayList<Long>();
    try (var client = NbdClient.connect(server.address(), "disk")) {
      client.extents(
          0,
          SIZE,
          (offset, _, state) -> {
            if (state == ExtentState.DATA) {
              data.add(offset);
            }
            return true;
          });
    }
    assertThat(data).hasSize(marks).startsWith(0L).endsWith(2L * (marks - 1) * BLOCK);
  }

  @Test
  void rangePastTheEndIsRejectedWithoutEffect() throws IOException {
    mark(SIZE - BLOCK);
    long offset = SIZE - LONGEST + 1;
    try (var client = server.simple()) {
      client.request(NbdCommand.TRIM, 0, 1, offset, LONGEST);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(EINVAL, 1));
      client.request(NbdCommand.WRITE_ZEROES, 0, 2, offset, LONGEST);
      assertThat(client.simpleReply().error()).isNotZero();
      client.request(NbdCommand.READ, 0, 3, 0, 1L << 31);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(EINVAL, 3));
      client.request(NbdCommand.READ, 0, 4, 0, LONGEST);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(EINVAL, 4));
    }
    assertThat(read(SIZE - BLOCK, BLOCK)).containsOnly(1);
  }

  /// Fills the block at `offset` with ones.
  private void mark(long offset) throws IOException {
    byte[] ones = new byte[BLOCK];
    Arrays.fill(ones, (byte) 1);
    server.device.write(offset, MemorySegment.ofArray(ones));
  }

  private byte[] read(long offset, int lengthBytes) throws IOException {
    byte[] bytes = new byte[lengthBytes];
    server.device.read(offset, MemorySegment.ofArray(bytes));
    return bytes;
  }

  private static List<ReportedExtent> status(
      RawNbdClient client, long offset, long lengthBytes, int flags) throws IOException {
    client.request(NbdCommand.BLOCK_STATUS, flags, 9, offset, lengthBytes);
    var chunk = client.chunk();
    assertThat(chunk.type()).isEqualTo(NbdProtocol.CHUNK_BLOCK_STATUS);
    assertThat(chunk.done()).isTrue();
    ByteBuffer body = chunk.body();
    assertThat(body.getInt()).isEqualTo(1);
    var reported = new ArrayList<ReportedExtent>();
    long at = offset;
    while (body.hasRemaining()) {
      long bytes = Integer.toUnsignedLong(body.getInt());
      reported.add(new ReportedExtent(at, bytes, body.getInt()));
      at += bytes;
    }
    assertThat(at).as("the end of what is told").isLessThanOrEqualTo(offset + lengthBytes);
    return reported;
  }

  private static long end(List<ReportedExtent> reported) {
    return reported.getLast().offset() + reported.getLast().lengthBytes();
  }
}
