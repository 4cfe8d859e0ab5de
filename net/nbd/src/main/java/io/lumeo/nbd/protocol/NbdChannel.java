package io.lumeo.nbd.protocol;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/// The byte stream of an NBD connection: a socket, encrypted after [#startTls].
///
/// One thread may read while another writes, and any thread may close it. Nothing is read ahead
/// before [#startTls], so plaintext can never be taken for authenticated data.
public final class NbdChannel implements Closeable {
  private final SocketChannel socket;
  private @Nullable TlsStream tls;

  /// Wraps a connected socket. It must be in blocking mode for the TLS handshake.
  public NbdChannel(SocketChannel socket) {
    this.socket = socket;
  }

  /// The socket, for its addresses and options.
  public SocketChannel socket() {
    return socket;
  }

  /// Runs the TLS handshake, before the channel is shared between threads.
  ///
  /// @param tasks runs the public-key operations on the calling thread, unless the socket is closed
  /// @throws javax.net.ssl.SSLException if the handshake fails; the peer has been sent the reason
  public void startTls(SSLEngine engine, Executor tasks) throws IOException {
    tls = TlsStream.handshake(socket, engine, tasks);
  }

  /// Reads some bytes and returns the count, or -1 at the end of the stream. Only a non-blocking
  /// socket returns 0, and it fills `target` unless it has no more.
  public int read(ByteBuffer target) throws IOException {
    return tls == null ? socket.read(target) : tls.read(target);
  }

  /// Writes some of the remaining bytes. The last buffer must not be empty.
  ///
  /// @return false if a non-blocking socket is full; [#flush] must then succeed before the next
  public boolean write(ByteBuffer... sources) throws IOException {
    if (tls != null) {
      return tls.write(sources);
    }
    if (sources.length == 1) {
      socket.write(sources[0]);
    } else {
      socket.write(sources);
    }
    return !sources[sources.length - 1].hasRemaining();
  }

  /// Writes what TLS has taken and the socket has not, and returns whether nothing is left.
  public boolean flush() throws IOException {
    return tls == null || tls.flush();
  }

  /// Tells a TLS peer that the stream is complete. It counts as a write, and may block like one.
  public void finishOutput() throws IOException {
    if (tls != null) {
      tls.closeOutbound();
    }
  }

  /// Closes the socket at once, which fails a blocked read or write.
  @Override
  public void close() throws IOException {
    socket.close();
  }
}
