package io.lumeo.compatibility;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/// Relays connections between two Unix sockets, so that a test can act at an exact point in a
/// client's work regardless of machine speed.
public final class UnixSocketRelay implements Closeable {
  private static final int PIECE_BYTES = 256 << 10;

  /// Intercepts relayed data. Called by one thread per direction and connection.
  public interface Gate {
    /// Forwards the bytes by calling `pass`.
    void at(int bytes, Runnable pass);
  }

  private final Path socket;
  private final Path target;
  private final Gate gate;
  private final ServerSocketChannel listener;

  public UnixSocketRelay(Path socket, Path target, Gate gate) throws IOException {
    this.socket = socket;
    this.target = target;
    this.gate = gate;
    listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    listener.bind(UnixDomainSocketAddress.of(socket));
    Thread.ofPlatform().daemon().start(this::accept);
  }

  public Path socket() {
    return socket;
  }

  /// Stops accepting connections. Open connections last until their clients close them.
  @Override
  public void close() throws IOException {
    listener.close();
    Files.delete(socket);
  }

  private void accept() {
    try {
      while (true) {
        var client = listener.accept();
        Thread.ofPlatform().daemon().start(() -> serve(client));
      }
    } catch (IOException _) {
      // The listener was closed. After any other error, the next client fails the test.
    }
  }

  private void serve(SocketChannel client) {
    try (client;
        var server = SocketChannel.open(UnixDomainSocketAddress.of(target))) {
      Thread.ofPlatform().daemon().start(() -> copy(client, server));
      copy(server, client);
    } catch (IOException _) {
      // The client sees its connection end, as it would without a relay.
    }
  }

  private void copy(SocketChannel from, SocketChannel to) {
    var piece = ByteBuffer.allocateDirect(PIECE_BYTES);
    try (Closeable _ = to::shutdownOutput) {
      while (from.read(piece.clear()) >= 0) {
        gate.at(piece.flip().remaining(), () -> write(to, piece));
      }
    } catch (IOException | UncheckedIOException _) {
      // One side has disconnected; the other sees end of stream.
    }
  }

  private static void write(SocketChannel to, ByteBuffer piece) {
    try {
      while (piece.hasRemaining()) {
        to.write(piece);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
