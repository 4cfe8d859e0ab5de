package io.lumeo.nbd.protocol;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/// The byte stream of an NBD connection: a blocking socket, encrypted after [#startTls].
///
/// One thread may read while another writes, and any thread may close it. Nothing is read ahead
/// before [#startTls], so plaintext can never be taken for authenticated data.
public final class NbdChannel implements Closeable {
  private final SocketChannel socket;
  private @Nullable TlsStream tls;

  /// Wraps a connected socket in blocking mode.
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

  /// Reads at least one byte and returns the count, or -1 at the end of the stream.
  public int read(ByteBuffer target) throws IOException {
    return tls == null ? socket.read(target) : tls.read(target);
  }

  /// Writes some of the remaining bytes. The last buffer must not be empty.
  public void write(ByteBuffer... sources) throws IOException {
    if (tls != null) {
      tls.write(sources);
    } else if (sources.length == 1) {
      socket.write(sources[0]);
    } else {
      socket.write(sources);
    }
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
