package io.lumeo.service.client;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// A read timeout with periodic liveness checks.
///
/// @param probeInterval the idle time between liveness checks
/// @param limit the maximum idle time of a live server; null for no limit
/// @param probe the liveness check
record ReadTimeout(Duration probeInterval, @Nullable Duration limit, LivenessProbe probe) {
  /// A liveness check of a server.
  @FunctionalInterface
  interface LivenessProbe {
    /// Checks that the server is alive.
    ///
    /// @throws IOException if it does not respond
    void requireAlive() throws IOException;
  }

  /// A fixed timeout without liveness checks.
  static ReadTimeout of(Duration limit) {
    return new ReadTimeout(limit, limit, () -> {});
  }

  /// An unconnected socket with this timeout on each read into an array, as buffered readers do.
  Socket newSocket() throws IOException {
    var socket =
        new Socket() {
          @Override
          public InputStream getInputStream() throws IOException {
            return input(super.getInputStream());
          }
        };
    socket.setSoTimeout(Math.toIntExact(probeInterval.toMillis()));
    socket.setTcpNoDelay(true);
    return socket;
  }

  private InputStream input(InputStream source) {
    return new FilterInputStream(source) {
      @Override
      public int read(byte[] target, int from, int lengthBytes) throws IOException {
        long begunNanos = System.nanoTime();
        while (true) {
          try {
            return in.read(target, from, lengthBytes);
          } catch (SocketTimeoutException _) {
            checkSilence(Duration.ofNanos(System.nanoTime() - begunNanos));
          }
        }
      }
    };
  }

  /// Throws unless the client should keep waiting.
  void checkSilence(Duration silence) throws IOException {
    if (limit != null && silence.compareTo(limit) >= 0) {
      throw new SocketTimeoutException("no response for %d s".formatted(silence.toSeconds()));
    }
    try {
      probe.requireAlive();
    } catch (IOException e) {
      var dead =
          new SocketTimeoutException(
              "no response for %d s, and the liveness check failed: %s"
                  .formatted(silence.toSeconds(), e.getMessage()));
      dead.initCause(e);
      throw dead;
    }
  }
}
