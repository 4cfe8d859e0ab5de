package io.lumeo.nbd.server;

import io.lumeo.nbd.NbdLimits;
import io.lumeo.nbd.protocol.NbdChannel;
import io.lumeo.nbd.protocol.NbdProtocol;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The socket I/O of the server's handshake, between the client and a [NbdOptionNegotiator].
final class NbdServerHandshake {
  private static final int SKIP_BYTES = 8 << 10;

  private final NbdChannel channel;
  private final @Nullable NbdTlsAcceptor tls;
  private final NbdClientExports exports;
  private final NbdOptionNegotiator negotiator;

  private NbdServerHandshake(
      NbdChannel channel,
      @Nullable NbdTlsAcceptor tls,
      NbdClientExports exports,
      NbdOptionNegotiator negotiator) {
    this.tls = tls;
    this.exports = exports;
    this.channel = channel;
    this.negotiator = negotiator;
  }

  /// Runs the handshake. Returns null if the client ended the connection cleanly.
  ///
  /// @param tls null if the listener does not offer TLS
  /// @param onExportSelected called when the client has selected an export, before the reply is
  ///   sent
  /// @throws IOException if the client violates the protocol or disconnects
  static @Nullable NbdHandshakeResult run(
      NbdChannel channel,
      @Nullable NbdTlsAcceptor tls,
      NbdClientExports exports,
      NbdLimits limits,
      BooleanSupplier shuttingDown,
      Runnable onExportSelected)
      throws IOException {
    var state = tls == null ? NbdTlsState.UNAVAILABLE : tls.initialState();
    try (var negotiator = new NbdOptionNegotiator(exports, limits, state, shuttingDown)) {
      return new NbdServerHandshake(channel, tls, exports, negotiator).run(onExportSelected);
    }
  }

  private @Nullable NbdHandshakeResult run(Runnable onExportSelected) throws IOException {
    writeFully(NbdOptionNegotiator.initialMessage());
    int flags = read(Integer.BYTES).getInt();
    if (!negotiator.acceptClientFlags(flags)) {
      throw new IOException("the client set unknown flags: 0x%08x".formatted(flags));
    }
    while (true) {
      var next = handleOption();
      if (next == NbdOptionNegotiator.NextPhase.TRANSMISSION) {
        onExportSelected.run();
      }
      writeFully(negotiator.takeReplies());
      switch (next) {
        case OPTION -> {}
        case TLS -> startTls();
        case TRANSMISSION -> {
          return negotiator.takeSession();
        }
        case END -> {
          channel.finishOutput();
          return null;
        }
      }
    }
  }

  private void startTls() throws IOException {
    var certificate = Objects.requireNonNull(tls).accept(channel);
    negotiator.restart(certificate.isPresent() ? NbdTlsState.AUTHENTICATED : NbdTlsState.ANONYMOUS);
    certificate.ifPresent(exports::authenticate);
  }

  private NbdOptionNegotiator.NextPhase handleOption() throws IOException {
    var header = read(NbdProtocol.OPTION_HEADER_BYTES);
    long magic = header.getLong();
    if (magic != NbdProtocol.IHAVEOPT) {
      throw new IOException("invalid option magic 0x%016x".formatted(magic));
    }
    int option = header.getInt();
    long lengthBytes = Integer.toUnsignedLong(header.getInt());
    if (lengthBytes > negotiator.maxDataBytes(option)) {
      skip(lengthBytes);
      return negotiator.rejectTooLong(option);
    }
    return negotiator.handleOption(option, read((int) lengthBytes));
  }

  private void skip(long lengthBytes) throws IOException {
    for (long left = lengthBytes; left > 0; left -= Math.min(left, SKIP_BYTES)) {
      read((int) Math.min(left, SKIP_BYTES));
    }
  }

  private ByteBuffer read(int lengthBytes) throws IOException {
    var bytes = ByteBuffer.allocate(lengthBytes);
    while (bytes.hasRemaining()) {
      if (channel.read(bytes) < 0) {
        throw new EOFException("the client disconnected during the handshake");
      }
    }
    return bytes.flip();
  }

  private void writeFully(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      channel.write(bytes);
    }
  }
}
