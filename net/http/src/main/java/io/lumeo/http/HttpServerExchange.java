package io.lumeo.http;

import io.helidon.common.socket.SocketWriterException;
import io.helidon.webserver.CloseConnectionException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One HTTP request-response exchange on a connection, and the resources that it holds until the
/// response is sent.
public final class HttpServerExchange implements AutoCloseable {
  /// The size of each write. Helidon copies written data and keeps the copy until the client has
  /// read it.
  private static final int SLICE_BYTES = 64 << 10;

  private final HttpConnectionLimiter connections;
  private final HttpConnectionLimiter.Endpoints endpoints;

  private final List<Runnable> releases = new ArrayList<>();

  private @Nullable TransferListener listener;

  /// A listener for the periods in which the server waits for the client. Called on the exchange's
  /// thread.
  public interface TransferListener {
    void onTransferStart();

    /// Called with the number of body bytes transferred; 0 after a failure.
    void onTransferEnd(int bytes);
  }

  public HttpServerExchange(
      HttpConnectionLimiter connections, HttpConnectionLimiter.Endpoints endpoints) {
    this.connections = connections;
    this.endpoints = endpoints;
  }

  public HttpConnectionLimiter.Endpoints endpoints() {
    return endpoints;
  }

  /// Counts the connection against an authenticated account.
  ///
  /// @param account a key that is equal for all connections that share a limit; never an address
  public void markAuthenticated(String account) {
    connections.onAuthenticated(endpoints, account);
  }

  /// Runs `release` when the response is sent or the client disconnects.
  public void onClose(Runnable release) {
    releases.add(release);
  }

  /// Sets the listener for all later transfers.
  public void setTransferListener(TransferListener listener) {
    this.listener = listener;
  }

  /// Closes the connection, so that its transfers fail. May be called from any thread.
  public void disconnect() {
    connections.close(endpoints);
  }

  /// The body of the response, written in slices that each have a deadline.
  public OutputStream body(OutputStream out) {
    return new OutputStream() {
      @Override
      public void write(int octet) throws IOException {
        runWithTimeout(() -> out.write(octet));
      }

      @Override
      public void write(byte[] bytes, int from, int lengthBytes) throws IOException {
        for (int done = 0; done < lengthBytes; done += SLICE_BYTES) {
          int begin = from + done;
          int sliceBytes = Math.min(SLICE_BYTES, lengthBytes - done);
          transferWithTimeout(() -> {
            out.write(bytes, begin, sliceBytes);
            return sliceBytes;
          });
        }
      }

      @Override
      public void flush() throws IOException {
        runWithTimeout(out::flush);
      }

      @Override
      public void close() throws IOException {
        runWithTimeout(out::close);
      }
    };
  }

  /// A read or a write.
  public interface Transfer {
    /// Performs the transfer.
    void run() throws IOException;
  }

  /// A transfer that reports its size.
  public interface CountedTransfer {
    /// Performs the transfer and returns its byte count, or -1 at the end of a body.
    int run() throws IOException;
  }

  /// Runs `transfer`, and closes the connection if it exceeds the transfer timeout.
  ///
  /// @throws IOException if it fails or times out
  public void runWithTimeout(Transfer transfer) throws IOException {
    transferWithTimeout(() -> {
      transfer.run();
      return 0;
    });
  }

  /// Like [#runWithTimeout], and returns the transfer's byte count.
  ///
  /// @throws IOException if it fails or times out
  public int transferWithTimeout(CountedTransfer transfer) throws IOException {
    var timeout = connections.closeAfterTimeout(endpoints);
    if (listener != null) {
      listener.onTransferStart();
    }
    int bytes = 0;
    try {
      bytes = transfer.run();
      return bytes;
    } catch (UncheckedIOException | CloseConnectionException | SocketWriterException e) {
      throw new IOException("the connection is lost", e);
    } finally {
      timeout.cancel();
      if (listener != null) {
        listener.onTransferEnd(Math.max(bytes, 0));
      }
    }
  }

  @Override
  public void close() {
    releases.forEach(Runnable::run);
  }
}
