package io.lumeo.http;

import io.helidon.common.socket.SocketWriterException;
import io.helidon.webserver.CloseConnectionException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One request and its response on a connection, with what they hold until the response is sent.
public final class Exchange implements AutoCloseable {
  /// The web server copies what it is given, and keeps the copy until the client has read it.
  private static final int SLICE_BYTES = 16 << 10;

  private final ConnectionLimits connections;
  private final ConnectionLimits.Ends ends;

  private final List<Runnable> releases = new ArrayList<>();

  private @Nullable Watcher watcher;

  /// Is told when the server waits for the client, on the thread of the exchange.
  public interface Watcher {
    void transferBegins();

    /// Is told the bytes of a body that it has moved; 0 if it has failed.
    void transferEnded(int bytes);
  }

  public Exchange(ConnectionLimits connections, ConnectionLimits.Ends ends) {
    this.connections = connections;
    this.ends = ends;
  }

  public ConnectionLimits.Ends ends() {
    return ends;
  }

  /// The client has shown who it is.
  ///
  /// @param account the same text for all connections that share a limit; never an address
  public void authenticated(String account) {
    connections.authenticated(ends, account);
  }

  /// Has `release` run when the response is sent, or the client is gone.
  public void onClose(Runnable release) {
    releases.add(release);
  }

  /// Tells `watcher` of all transfers from now on.
  public void watch(Watcher watcher) {
    this.watcher = watcher;
  }

  /// Closes the connection, so that its transfers fail. May be called from any thread.
  public void disconnect() {
    connections.close(ends);
  }

  /// The body of the response, written in slices that each have a deadline.
  public OutputStream body(OutputStream out) {
    return new OutputStream() {
      @Override
      public void write(int octet) throws IOException {
        inTime(() -> out.write(octet));
      }

      @Override
      public void write(byte[] bytes, int from, int lengthBytes) throws IOException {
        for (int done = 0; done < lengthBytes; done += SLICE_BYTES) {
          int begin = from + done;
          int sliceBytes = Math.min(SLICE_BYTES, lengthBytes - done);
          counted(() -> {
            out.write(bytes, begin, sliceBytes);
            return sliceBytes;
          });
        }
      }

      @Override
      public void flush() throws IOException {
        inTime(out::flush);
      }

      @Override
      public void close() throws IOException {
        inTime(out::close);
      }
    };
  }

  /// A read or a write.
  public interface Transfer {
    void run() throws IOException;
  }

  /// One that gives the number of its bytes, or -1 at the end of a body.
  public interface CountedTransfer {
    int run() throws IOException;
  }

  /// Closes the connection if `transfer` takes too long.
  public void inTime(Transfer transfer) throws IOException {
    counted(() -> {
      transfer.run();
      return 0;
    });
  }

  /// As [#inTime], and gives what `transfer` gave.
  public int counted(CountedTransfer transfer) throws IOException {
    var timeout = connections.closeAfterTimeout(ends);
    if (watcher != null) {
      watcher.transferBegins();
    }
    int bytes = 0;
    try {
      bytes = transfer.run();
      return bytes;
    } catch (UncheckedIOException | CloseConnectionException | SocketWriterException e) {
      throw new IOException("the connection is lost", e);
    } finally {
      timeout.cancel(false);
      if (watcher != null) {
        watcher.transferEnded(Math.max(bytes, 0));
      }
    }
  }

  @Override
  public void close() {
    releases.forEach(Runnable::run);
  }
}
