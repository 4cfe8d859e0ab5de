package io.lumeo.nbd.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.ReadOnlyDevice;
import io.lumeo.nbd.NbdLimits;
import io.lumeo.nbd.RawNbdClient;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdProtocol;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class NbdServerHandshakeTest {
  private static final int WRITABLE =
      NbdProtocol.FLAG_HAS_FLAGS
          | NbdProtocol.FLAG_SEND_FLUSH
          | NbdProtocol.FLAG_SEND_FUA
          | NbdProtocol.FLAG_SEND_TRIM
          | NbdProtocol.FLAG_SEND_WRITE_ZEROES
          | NbdProtocol.FLAG_CAN_MULTI_CONN
          | NbdProtocol.FLAG_SEND_CACHE
          | NbdProtocol.FLAG_SEND_FAST_ZERO;

  /// Timeouts that expire only when a test advances the clock.
  private static final NbdLimits A_DAY =
      NbdLimits.DEFAULT.withHandshake(Duration.ofDays(1)).withStall(Duration.ofDays(100));

  private NbdServerFixture server;

  @BeforeEach
  void start() throws IOException {
    server = NbdServerFixture.ofMemory();
    server.exports.with("frozen", new ReadOnlyDevice(new MemoryDevice(1000), "is frozen"));
  }

  @AfterEach
  void stop() {
    server.close();
    assertThat(server.exports.openCount()).as("exports left open").isZero();
  }

  @Test
  void theServerSpeaksFirstAndOffersFixedNewstyle() throws IOException {
    try (var client = new RawNbdClient(server.address())) {
      var greeting = client.greet(3);
      assertThat(greeting.getLong()).isEqualTo(0x4e42444d41474943L);
      assertThat(greeting.getLong()).isEqualTo(0x49484156454F5054L);
      assertThat(greeting.getShort()).isEqualTo((short) 3);
    }
  }

  @Test
  void unknownClientFlagsEndTheConnection() throws IOException {
    try (var client = new RawNbdClient(server.address())) {
      client.greet(7);
      client.assertDisconnected();
    }
  }

  @Test
  void exportNameIsAnsweredWithZeroesUnlessTheyAreDeclined() throws IOException {
    try (var client = new RawNbdClient(server.address())) {
      client.greet(1);
      client.sendOption(NbdProtocol.OPT_EXPORT_NAME, "disk".getBytes(UTF_8));
      var answer = client.receive(8 + 2 + 124);
      assertThat(answer.getLong()).isEqualTo(NbdServerFixture.SIZE);
      assertThat(Short.toUnsignedInt(answer.getShort())).isEqualTo(WRITABLE);
      assertThat(answer.slice()).isEqualTo(ByteBuffer.allocate(124));
      client.request(NbdCommand.FLUSH, 0, 5, 0, 0);
      assertThat(client.simpleReply()).isEqualTo(new RawNbdClient.SimpleReply(0, 5));
    }
  }

  @Test
  void exportNameWithoutZeroesIsTenBytes() throws IOException {
    try (var client = RawNbdClient.negotiating(server.address())) {
      client.sendOption(NbdProtocol.OPT_EXPORT_NAME, "disk".getBytes(UTF_8));
      client.receive(10);
      client.request(NbdCommand.FLUSH, 0, 5, 0, 0);
      assertThat(client.simpleReply()).isEqualTo(new RawNbdClient.SimpleReply(0, 5));
    }
  }

  @Test
  void aClientThatIsNotFixedMayOnlyChooseAnExport() throws IOException {
    try (var client = new RawNbdClient(server.address())) {
      client.greet(0);
      client.sendOption(NbdProtocol.OPT_EXPORT_NAME, "disk".getBytes(UTF_8));
      client.receive(8 + 2 + 124);
    }
    try (var client = new RawNbdClient(server.address())) {
      client.greet(0);
      client.sendOption(NbdProtocol.OPT_LIST);
      client.assertDisconnected();
    }
  }

  @Test
  void anUnknownExportNameEndsTheConnection() throws IOException {
    try (var client = RawNbdClient.negotiating(server.address())) {
      client.sendOption(NbdProtocol.OPT_EXPORT_NAME, "nothing".getBytes(UTF_8));
      client.assertDisconnected();
    }
  }

  @Test
  void anOverlongExportNameEndsTheConnection() throws IOException {
    try (var client = RawNbdClient.negotiating(server.address())) {
      client.sendOption(NbdProtocol.OPT_EXPORT_NAME, new byte[4097]);
      client.assertDisconnected();
    }
  }

  @Test
  void aWrongOptionMagicEndsTheConnection() throws IOException {
    try (var client = RawNbdClient.negotiating(server.address())) {
      client.send(ByteBuffer.allocate(16).putLong(NbdProtocol.IHAVEOPT + 1).putInt(3).putInt(0));
      client.assertDisconnected();
    }
  }

  @Test
  void goReturnsSizeFlagsAndBlockSizes() throws IOException {
    try (var client = RawNbdClient.negotiating(server.address())) {
      var replies = client.go("disk");
      assertThat(replies).hasSize(3);
      var export = replies.get(0).data();
      assertThat(export.getShort()).isEqualTo((short) NbdProtocol.INFO_EXPORT);
      assertThat(export.getLong()).isEqualTo(NbdServerFixture.SIZE);
      assertThat(Short.toUnsignedInt(export.getShort())).isEqualTo(WRITABLE);
      var sizes = replies.get(1).data();
      assertThat(sizes.getShort()).isEqualTo((short) NbdProtocol.INFO_BLOCK_SIZE);
      assertThat(sizes.getInt()).isEqualTo(1);
      assertThat(sizes.getInt()).isEqualTo(4096);
      assertThat(sizes.getInt()).isEqualTo(32 << 20);
    }
  }

  @Test
  void exportIsOpenedOncePerConnection() throws IOException {
    try (var client = RawNbdClient.negotiating(server.address())) {
      client.option(NbdProtocol.OPT_INFO, RawNbdClient.info("disk"));
      client.option(NbdProtocol.OPT_STRUCTURED_REPLY);
      client.option(
          NbdProtocol.OPT_SET_META_CONTEXT,
          RawNbdClient.contexts("disk", NbdProtocol.BASE_ALLOCATION));
      client.go("disk");
      assertThat(server.exports.openedCount()).isEqualTo(1);
    }
  }

  @Test
  void abortIsAcknowledgedAndEndsTheConnection() throws IOException {
    try (var client = RawNbdClient.negotiating(server.address())) {
      assertThat(client.option(NbdProtocol.OPT_ABORT).getLast().type())
          .isEqualTo(NbdProtocol.REP_ACK);
      client.assertDisconnected();
    }
  }

  @Test
  void anUnknownOptionIsSkippedAndTheNextOneAnswered() throws IOException {
    try (var client = RawNbdClient.negotiating(server.address())) {
      var replies = client.option(0x1234, new byte[1000]);
      assertThat(replies.getLast().option()).isEqualTo(0x1234);
      assertThat(replies.getLast().type()).isEqualTo(NbdProtocol.REP_ERR_UNSUP);
      client.go("disk");
    }
  }

  @Test
  void anOptionOfTooMuchDataIsSkippedAndRefused() throws IOException {
    try (var client = RawNbdClient.negotiating(server.address())) {
      var replies = client.option(NbdProtocol.OPT_GO, new byte[(64 << 10) + 1]);
      assertThat(replies.getLast().type()).isEqualTo(NbdProtocol.REP_ERR_TOO_BIG);
      client.go("disk");
    }
  }

  @Test
  void aHandshakeThatTakesTooLongIsCutOff() throws IOException {
    try (var timed = NbdServerFixture.of(new MemoryDevice(4096), A_DAY);
        var client = RawNbdClient.negotiating(timed.address())) {
      timed.advanceClock(Duration.ofHours(23));
      assertThat(client.option(NbdProtocol.OPT_LIST).getLast().type())
          .isEqualTo(NbdProtocol.REP_ACK);
      timed.advanceClock(Duration.ofHours(1));
      client.assertDisconnected();
    }
  }

  @Test
  void theHandshakeDeadlineDoesNotEndAnIdleConnection() throws IOException {
    try (var timed = NbdServerFixture.of(new MemoryDevice(4096), A_DAY);
        var client = timed.simple();
        var slow = RawNbdClient.negotiating(timed.address())) {
      client.request(
          NbdCommand.FLUSH, 0, 1, 0, 0); // once answered, the server is past the handshake
      assertThat(client.simpleReply().error()).isZero();
      timed.advanceClock(Duration.ofDays(1));
      slow.assertDisconnected();
      client.request(NbdCommand.FLUSH, 0, 2, 0, 0);
      assertThat(client.simpleReply().error()).isZero();
    }
  }

  @Test
  void readOnlyExportSetsTheFlag() throws IOException {
    try (var client = RawNbdClient.negotiating(server.address())) {
      var export = client.go("frozen").getFirst().data();
      int flags = Short.toUnsignedInt(export.getShort(10));
      assertThat(flags & NbdProtocol.FLAG_READ_ONLY).isNotZero();
      assertThat(flags & NbdProtocol.FLAG_SEND_TRIM).isZero();
      assertThat(flags & NbdProtocol.FLAG_CAN_MULTI_CONN).isNotZero();
    }
  }
}
