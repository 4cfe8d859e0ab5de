package io.lumeo.cluster.network;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import jdk.net.ExtendedSocketOptions;

/// A blocking TCP connection to or from a node. One thread may read while another writes. An
/// interrupt of either closes it.
final class NodeSocket implements ByteChannel {
  /// The most that a read with a timeout returns.
  private static final int TIMED_READ_BYTES = 4 << 10;

  private static final int NONE = -1;

  private final SocketChannel channel;
  private int peeked = NONE;
  private volatile boolean hasConnected;

  NodeSocket(SocketChannel channel) {
    this.channel = channel;
  }

  /// Opens a socket that is not connected yet.
  static NodeSocket open() throws IOException {
    return new NodeSocket(SocketChannel.open());
  }

  void connect(InetSocketAddress remote, int timeoutMillis) throws IOException {
    channel.socket().connect(remote, timeoutMillis);
    hasConnected = true;
  }

  /// Whether [#connect] has succeeded, even if the socket is closed by now.
  boolean hasConnected() {
    return hasConnected;
  }

  /// Returns a view for addresses and options, which can also close the connection.
  Socket socket() {
    return channel.socket();
  }

  /// Limits the wait of each read; 0 for no limit.
  void setReadTimeout(int millis) throws IOException {
    channel.socket().setSoTimeout(millis);
  }

  /// Lets reads wait for as long as the peer's machine answers the probes that begin after
  /// `silence`.
  void waitWhileAlive(Duration silence) throws IOException {
    setReadTimeout(0);
    channel.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, (int) silence.toSeconds());
    channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
  }

  /// Returns the first byte, which stays to be read.
  ///
  /// @throws EOFException if the peer closes the connection without one
  int peek() throws IOException {
    peeked = channel.socket().getInputStream().read();
    if (peeked == NONE) {
      throw new EOFException();
    }
    return peeked;
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    if (peeked != NONE) {
      target.put((byte) peeked);
      peeked = NONE;
      return 1;
    }
    if (channel.socket().getSoTimeout() == 0) {
      return channel.read(target);
    }
    // Only the socket's stream has a timeout.
    var bytes = new byte[Math.min(target.remaining(), TIMED_READ_BYTES)];
    int count = channel.socket().getInputStream().read(bytes);
    target.put(bytes, 0, Math.max(count, 0));
    return count;
  }

  /// Writes all of `source`.
  @Override
  public int write(ByteBuffer source) throws IOException {
    int count = source.remaining();
    while (source.hasRemaining()) {
      channel.write(source);
    }
    return count;
  }

  @Override
  public boolean isOpen() {
    return channel.isOpen();
  }

  /// Closes the socket. Blocked readers and writers fail.
  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException e) {
      System.getLogger(NodeSocket.class.getName())
          .log(System.Logger.Level.DEBUG, "closing a socket failed", e);
    }
  }
}
