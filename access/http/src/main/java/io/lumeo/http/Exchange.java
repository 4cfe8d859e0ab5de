package io.lumeo.http;

import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;

/// One request and its response on a connection, with what they hold until the response is sent.
public final class Exchange implements AutoCloseable {
  /// The web server copies what it is given, and keeps the copy until the client has read it.
  private static final int SLICE_BYTES = 16 << 10;

  private final ConnectionLimits connections;
  private final ConnectionLimits.Ends ends;

  private final List<Runnable> releases = new ArrayList<>();

  public Exchange(ConnectionLimits connections, ConnectionLimits.Ends ends) {
    this.connections = connections;
    this.ends = ends;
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
          inTime(() -> out.write(bytes, begin, sliceBytes));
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

  /// Closes the connection if `transfer` takes too long.
  public void inTime(Transfer transfer) throws IOException {
    var timeout = connections.closeAfterTimeout(ends);
    try {
      transfer.run();
    } finally {
      timeout.cancel(false);
    }
  }

  @Override
  public void close() {
    releases.forEach(Runnable::run);
  }
}
