package io.lumeo.nbd.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.NbdExportProvider;
import io.lumeo.nbd.NbdLimits;
import io.lumeo.nbd.RawNbdClient;
import io.lumeo.nbd.TestExports;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.nbd.server.NbdOptionNegotiator.NextPhase;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class NbdOptionNegotiatorTest {
  private final TestExports exports =
      TestExports.of("disk", new MemoryDevice(1 << 20)).with("", new MemoryDevice(5));
  private boolean shuttingDown;
  private NbdOptionNegotiator negotiator;

  private record Reply(int option, int type, String text) {}

  @BeforeEach
  void start() {
    negotiator =
        new NbdOptionNegotiator(
            new Unrestricted(exports),
            NbdLimits.DEFAULT,
            NbdTlsState.UNAVAILABLE,
            () -> shuttingDown);
    assertThat(negotiator.acceptClientFlags(3)).isTrue();
  }

  @AfterEach
  void stop() throws IOException {
    negotiator.close();
    assertThat(exports.openCount()).as("exports left open").isZero();
  }

  @Test
  void theListNamesEveryExport() {
    assertThat(ask(NbdProtocol.OPT_LIST)).isEqualTo(NextPhase.OPTION);
    assertThat(replies())
        .containsExactly(
            new Reply(3, NbdProtocol.REP_SERVER, "\0\0\0\0about "),
            new Reply(3, NbdProtocol.REP_SERVER, "\0\0\0\4diskabout disk"),
            new Reply(3, NbdProtocol.REP_ACK, ""));
  }

  @Test
  void aListTakesNoData() {
    assertThat(ask(NbdProtocol.OPT_LIST, (byte) 0)).isEqualTo(NextPhase.OPTION);
    assertThat(types()).containsExactly(NbdProtocol.REP_ERR_INVALID);
  }

  @Test
  void structuredReplyTakesNoData() {
    ask(NbdProtocol.OPT_STRUCTURED_REPLY, (byte) 0);
    assertThat(types()).containsExactly(NbdProtocol.REP_ERR_INVALID);
    ask(NbdProtocol.OPT_GO, RawNbdClient.info("disk"));
    assertThat(negotiated().structuredReplies()).isFalse();
  }

  @Test
  void tlsAndExtendedHeadersAreNotSupported() {
    ask(NbdProtocol.OPT_STARTTLS);
    ask(NbdProtocol.OPT_EXTENDED_HEADERS);
    ask(4); // PEEK_EXPORT, withdrawn
    assertThat(types())
        .containsExactly(
            NbdProtocol.REP_ERR_UNSUP, NbdProtocol.REP_ERR_UNSUP, NbdProtocol.REP_ERR_UNSUP);
  }

  @Test
  void goSelectsAnExportAndReturnsOnlyRequestedInfo() {
    assertThat(ask(NbdProtocol.OPT_GO, RawNbdClient.info("disk")))
        .isEqualTo(NextPhase.TRANSMISSION);
    assertThat(types())
        .containsExactly(NbdProtocol.REP_INFO, NbdProtocol.REP_INFO, NbdProtocol.REP_ACK);
    var session = negotiated();
    assertThat(session.exportName()).isEqualTo("disk");
    assertThat(session.structuredReplies()).isFalse();
    assertThat(session.contexts()).isEmpty();
  }

  @Test
  void infoReturnsNameAndDescriptionWithoutSelecting() {
    var wishes = RawNbdClient.info("disk", 1, 2, 3, 0, 77);
    assertThat(ask(NbdProtocol.OPT_INFO, wishes)).isEqualTo(NextPhase.OPTION);
    assertThat(replies()).extracting(Reply::text).contains("\0\1disk", "\0\2about disk");
  }

  @Test
  void theEmptyNameIsTheDefaultExport() {
    assertThat(ask(NbdProtocol.OPT_GO, RawNbdClient.info("", 1))).isEqualTo(NextPhase.TRANSMISSION);
    assertThat(replies()).extracting(Reply::text).contains("\0\1default");
    var session = negotiated();
    assertThat(session.export().device().sizeBytes()).isEqualTo(5);
    assertThat(session.exportName()).isEqualTo("default");
  }

  @Test
  void anUnknownExportIsRefusedWithTheReason() {
    assertThat(ask(NbdProtocol.OPT_GO, RawNbdClient.info("nothing"))).isEqualTo(NextPhase.OPTION);
    assertThat(replies())
        .containsExactly(
            new Reply(
                7,
                NbdProtocol.REP_ERR_UNKNOWN,
                "There is no export \"nothing\"; ask for the list"));
  }

  @Test
  void malformedDataIsRefused() {
    byte[] good = RawNbdClient.info("disk", 1);
    for (int length = 0; length < good.length; length++) {
      byte[] cut = new byte[length];
      System.arraycopy(good, 0, cut, 0, length);
      assertThat(ask(NbdProtocol.OPT_GO, cut)).isEqualTo(NextPhase.OPTION);
      assertThat(types()).as("%d bytes", length).containsExactly(NbdProtocol.REP_ERR_INVALID);
    }
    ask(NbdProtocol.OPT_GO, ByteBuffer.allocate(10).putInt(-1).array());
    assertThat(types()).containsExactly(NbdProtocol.REP_ERR_INVALID);
    ask(NbdProtocol.OPT_GO, ByteBuffer.allocate(10).putInt(1 << 30).array());
    assertThat(types()).containsExactly(NbdProtocol.REP_ERR_INVALID);
  }

  @Test
  void namesAreUtf8WithoutNulAndNotTooLong() {
    ask(NbdProtocol.OPT_GO, RawNbdClient.info("a\0b"));
    ask(NbdProtocol.OPT_GO, RawNbdClient.info("x".repeat(4097)));
    ask(
        NbdProtocol.OPT_GO,
        ByteBuffer.allocate(7).putInt(1).put((byte) 0xff).putShort((short) 0).array());
    assertThat(types())
        .containsExactly(
            NbdProtocol.REP_ERR_INVALID, NbdProtocol.REP_ERR_INVALID, NbdProtocol.REP_ERR_INVALID);
    assertThat(ask(NbdProtocol.OPT_EXPORT_NAME, "a\0b".getBytes(UTF_8))).isEqualTo(NextPhase.END);
    ask(NbdProtocol.OPT_GO, RawNbdClient.info("x".repeat(4096)));
    assertThat(types()).containsExactly(NbdProtocol.REP_ERR_UNKNOWN);
  }

  @Test
  void metadataNeedsStructuredReplies() {
    ask(NbdProtocol.OPT_LIST_META_CONTEXT, RawNbdClient.contexts("disk"));
    ask(NbdProtocol.OPT_SET_META_CONTEXT, RawNbdClient.contexts("disk", "base:allocation"));
    assertThat(types()).containsExactly(NbdProtocol.REP_ERR_INVALID, NbdProtocol.REP_ERR_INVALID);
  }

  @Test
  void contextListMatchesEmptyNamespaceAndNameQueries() {
    structured();
    for (var queries : new String[][] {{"base:"}, {"base:allocation"}, {"x:y", "base:"}}) {
      ask(NbdProtocol.OPT_LIST_META_CONTEXT, RawNbdClient.contexts("disk", queries));
      assertThat(replies())
          .containsExactly(
              new Reply(9, NbdProtocol.REP_META_CONTEXT, "\0\0\0\0base:allocation"),
              new Reply(9, NbdProtocol.REP_ACK, ""));
    }
    ask(NbdProtocol.OPT_LIST_META_CONTEXT, RawNbdClient.contexts("disk", "qemu:", "base:other"));
    assertThat(types()).containsExactly(NbdProtocol.REP_ACK);
    ask(NbdProtocol.OPT_LIST_META_CONTEXT, RawNbdClient.contexts("nothing"));
    assertThat(types()).containsExactly(NbdProtocol.REP_ERR_UNKNOWN);
  }

  @Test
  void everyExportOffersTheSpaceContext() {
    structured();
    for (var queries : new String[][] {{}, {"lumeo:"}, {"lumeo:space"}}) {
      ask(NbdProtocol.OPT_LIST_META_CONTEXT, RawNbdClient.contexts("disk", queries));
      assertThat(replies())
          .contains(new Reply(9, NbdProtocol.REP_META_CONTEXT, "\0\0\0\0lumeo:space"));
    }
  }

  @Test
  void aSelectedContextIsInForceForItsExport() {
    structured();
    ask(NbdProtocol.OPT_SET_META_CONTEXT, RawNbdClient.contexts("disk", "base:allocation"));
    assertThat(replies())
        .containsExactly(
            new Reply(10, NbdProtocol.REP_META_CONTEXT, "\0\0\0\1base:allocation"),
            new Reply(10, NbdProtocol.REP_ACK, ""));
    ask(NbdProtocol.OPT_GO, RawNbdClient.info("disk"));
    assertThat(negotiated().contexts()).hasSize(1);
  }

  @Test
  void anExportMayHaveContextsOfItsOwn() {
    var withContexts = TestExports.of("with-contexts", new MemoryDevice(5));
    negotiator =
        new NbdOptionNegotiator(
            new Unrestricted(withContexts),
            NbdLimits.DEFAULT,
            NbdTlsState.UNAVAILABLE,
            () -> false);
    negotiator.acceptClientFlags(3);
    structured();
    ask(NbdProtocol.OPT_LIST_META_CONTEXT, RawNbdClient.contexts("with-contexts"));
    ask(NbdProtocol.OPT_LIST_META_CONTEXT, RawNbdClient.contexts("with-contexts", "test:"));
    ask(
        NbdProtocol.OPT_SET_META_CONTEXT,
        RawNbdClient.contexts(
            "with-contexts", "test:odd", "test:none", "base:allocation", "test:odd"));
    assertThat(replies())
        .containsExactly(
            new Reply(9, NbdProtocol.REP_META_CONTEXT, "\0\0\0\0test:"),
            new Reply(9, NbdProtocol.REP_META_CONTEXT, "\0\0\0\0base:allocation"),
            new Reply(9, NbdProtocol.REP_META_CONTEXT, "\0\0\0\0lumeo:space"),
            new Reply(9, NbdProtocol.REP_ACK, ""),
            new Reply(9, NbdProtocol.REP_META_CONTEXT, "\0\0\0\0test:"),
            new Reply(9, NbdProtocol.REP_ACK, ""),
            new Reply(10, NbdProtocol.REP_META_CONTEXT, "\0\0\0\1test:odd"),
            new Reply(10, NbdProtocol.REP_META_CONTEXT, "\0\0\0\2base:allocation"),
            new Reply(10, NbdProtocol.REP_ACK, ""));
    ask(NbdProtocol.OPT_GO, RawNbdClient.info("with-contexts"));
    assertThat(negotiated().contexts()).hasSize(2);
  }

  @Test
  void aContextSelectedForAnotherExportIsNotInForce() {
    structured();
    ask(NbdProtocol.OPT_SET_META_CONTEXT, RawNbdClient.contexts("disk", "base:allocation"));
    ask(NbdProtocol.OPT_GO, RawNbdClient.info(""));
    assertThat(negotiated().contexts()).isEmpty();
  }

  @Test
  void aNewSelectionReplacesTheOldOneEvenWhenItFails() {
    structured();
    ask(NbdProtocol.OPT_SET_META_CONTEXT, RawNbdClient.contexts("disk", "base:allocation"));
    ask(NbdProtocol.OPT_SET_META_CONTEXT, (byte) 1);
    replies();
    ask(NbdProtocol.OPT_GO, RawNbdClient.info("disk"));
    assertThat(negotiated().contexts()).isEmpty();
  }

  @Test
  void aSelectionOfNothingSelectsNothing() {
    structured();
    ask(NbdProtocol.OPT_SET_META_CONTEXT, RawNbdClient.contexts("disk", "base:allocation"));
    ask(NbdProtocol.OPT_SET_META_CONTEXT, RawNbdClient.contexts("disk", "base:", "qemu:dirty"));
    ask(NbdProtocol.OPT_GO, RawNbdClient.info("disk"));
    assertThat(negotiated().contexts()).isEmpty();
  }

  @Test
  void moreQueriesThanTheDataHoldsAreRefused() {
    structured();
    byte[] data = RawNbdClient.contexts("disk", "base:allocation");
    data[11] = (byte) 200;
    ask(NbdProtocol.OPT_SET_META_CONTEXT, data);
    data[8] = (byte) 0xff; // 4 billion queries
    ask(NbdProtocol.OPT_SET_META_CONTEXT, data);
    assertThat(types()).containsExactly(NbdProtocol.REP_ERR_INVALID, NbdProtocol.REP_ERR_INVALID);
  }

  @Test
  void optionsAreRefusedWhileTheServerShutsDown() {
    shuttingDown = true;
    assertThat(ask(NbdProtocol.OPT_GO, RawNbdClient.info("disk"))).isEqualTo(NextPhase.OPTION);
    assertThat(ask(NbdProtocol.OPT_EXPORT_NAME, "disk".getBytes(UTF_8))).isEqualTo(NextPhase.END);
    assertThat(ask(NbdProtocol.OPT_ABORT)).isEqualTo(NextPhase.END);
    assertThat(types()).containsExactly(NbdProtocol.REP_ERR_SHUTDOWN, NbdProtocol.REP_ACK);
  }

  @Test
  void openFailuresMapToErrorCodes() {
    refusedAs(new StorageException.Busy("in use"), NbdProtocol.REP_ERR_POLICY);
    refusedAs(new StorageException.InvalidArgument("no name"), NbdProtocol.REP_ERR_UNKNOWN);
    refusedAs(new IOException("disk broken"), NbdProtocol.REP_ERR_PLATFORM);
    refusedAs(new IOException(), NbdProtocol.REP_ERR_PLATFORM);
  }

  private void refusedAs(IOException failure, int error) {
    var failing =
        new NbdExportProvider() {
          @Override
          public List<NbdExportInfo> list() throws IOException {
            throw failure;
          }

          @Override
          public NbdExport open(String name) throws IOException {
            throw failure;
          }
        };
    negotiator =
        new NbdOptionNegotiator(
            new Unrestricted(failing), NbdLimits.DEFAULT, NbdTlsState.UNAVAILABLE, () -> false);
    negotiator.acceptClientFlags(3);
    structured();
    ask(NbdProtocol.OPT_GO, RawNbdClient.info("disk"));
    ask(NbdProtocol.OPT_LIST);
    ask(NbdProtocol.OPT_SET_META_CONTEXT, RawNbdClient.contexts("disk"));
    assertThat(types()).containsExactly(error, error, error);
  }

  @Test
  void aLongMessageIsCutAtACharacter() {
    var replies = new NbdOptionReplyEncoder();
    replies.error(7, NbdProtocol.REP_ERR_POLICY, "ä".repeat(3000));
    assertThat(replies.take().remaining()).isEqualTo(20 + 4096);
    replies.error(7, NbdProtocol.REP_ERR_POLICY, "a" + "ä".repeat(3000));
    assertThat(replies.take().remaining()).isEqualTo(20 + 4095);
  }

  @Test
  void thereIsNoSessionBeforeAnExportIsChosen() {
    assertThatThrownBy(() -> negotiator.takeSession()).isInstanceOf(IllegalStateException.class);
  }

  private void structured() {
    ask(NbdProtocol.OPT_STRUCTURED_REPLY);
    replies();
  }

  private NextPhase ask(int option, byte... data) {
    return negotiator.handleOption(option, ByteBuffer.wrap(data));
  }

  private NbdHandshakeResult negotiated() {
    var session = negotiator.takeSession();
    try {
      session.export().close();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    return session;
  }

  private List<Integer> types() {
    return replies().stream().map(Reply::type).toList();
  }

  private List<Reply> replies() {
    var bytes = negotiator.takeReplies();
    var replies = new ArrayList<Reply>();
    while (bytes.hasRemaining()) {
      assertThat(bytes.getLong()).isEqualTo(NbdProtocol.OPTION_REPLY_MAGIC);
      int option = bytes.getInt();
      int type = bytes.getInt();
      byte[] data = new byte[bytes.getInt()];
      bytes.get(data);
      replies.add(new Reply(option, type, new String(data, UTF_8)));
    }
    return replies;
  }

  private record Unrestricted(NbdExportProvider exports) implements NbdNegotiationHandler {
    @Override
    public List<NbdExportInfo> list() throws IOException {
      return exports.list();
    }

    @Override
    public NbdExport open(String name) throws IOException {
      return exports.open(name);
    }

    @Override
    public NbdExport select(NbdExport export) {
      return export;
    }

    @Override
    public NbdControlRequest.ControlReply execute(NbdControlRequest request) throws IOException {
      throw new StorageException.Unsupported("no holders");
    }
  }
}
