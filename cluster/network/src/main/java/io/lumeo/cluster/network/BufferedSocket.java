package io.lumeo.cluster.network;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ServerSocket;
import java.net.Socket;
import org.jspecify.annotations.Nullable;

/// A buffered socket for use under TLS. It batches the system calls that the JDK's TLS would issue
/// for each 16 KiB record, and lets a server peek at the first byte.
final class BufferedSocket extends Socket {
  private static final int BUFFER_BYTES = 256 << 10;

  private @Nullable BufferedInputStream input;
  private @Nullable BufferedOutputStream output;
  private volatile boolean corked;

  /// A server socket that accepts these.
  static final class Acceptor extends ServerSocket {
    Acceptor() throws IOException {}

    @Override
    public BufferedSocket accept() throws IOException {
      var socket = new BufferedSocket();
      implAccept(socket);
      return socket;
    }
  }

  /// The next byte, which stays to be read; -1 at the end.
  int peek() throws IOException {
    var stream = getInputStream();
    stream.mark(1);
    int first = stream.read();
    stream.reset();
    return first;
  }

  /// Makes flushes do nothing until [#uncork].
  void cork() {
    corked = true;
  }

  void uncork() throws IOException {
    corked = false;
    getOutputStream().flush();
  }

  /// Closes the socket immediately and discards unsent data. Blocked readers and writers fail.
  void abort() {
    try {
      close();
    } catch (IOException e) {
      System.getLogger(BufferedSocket.class.getName())
          .log(System.Logger.Level.DEBUG, "closing a socket failed", e);
    }
  }

  @Override
  public synchronized InputStream getInputStream() throws IOException {
    if (input == null) {
      input = new BufferedInputStream(super.getInputStream(), BUFFER_BYTES);
    }
    return input;
  }

  @Override
  public synchronized OutputStream getOutputStream() throws IOException {
    if (output == null) {
      output =
          new BufferedOutputStream(super.getOutputStream(), BUFFER_BYTES) {
            @Override
            public synchronized void flush() throws IOException {
              if (!corked) {
                super.flush();
              }
            }
          };
    }
    return output;
  }
}
