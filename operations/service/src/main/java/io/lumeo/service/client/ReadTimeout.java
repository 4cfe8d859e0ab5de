package io.lumeo.service.client;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// How long a client waits for a silent server.
///
/// @param step how long it may be silent before it is asked whether it lives
/// @param limit how long it may be silent though it lives; null for work that takes its time
/// @param probe asks whether it lives
record ReadTimeout(Duration step, @Nullable Duration limit, Probe probe) {
  /// Asks a server whether it lives.
  @FunctionalInterface
  interface Probe {
    /// Returns if it lives.
    ///
    /// @throws IOException if it does not say so
    void requireAlive() throws IOException;
  }

  /// Waits so long and asks nobody.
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
    socket.setSoTimeout(Math.toIntExact(step.toMillis()));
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
            bear(Duration.ofNanos(System.nanoTime() - begunNanos));
          }
        }
      }
    };
  }

  /// Returns if there is reason to go on waiting.
  void bear(Duration silence) throws IOException {
    if (limit != null && silence.compareTo(limit) >= 0) {
      throw new SocketTimeoutException("silent for %d s".formatted(silence.toSeconds()));
    }
    try {
      probe.requireAlive();
    } catch (IOException e) {
      var dead =
          new SocketTimeoutException(
              "silent for %d s, and whether it lives: %s"
                  .formatted(silence.toSeconds(), e.getMessage()));
      dead.initCause(e);
      throw dead;
    }
  }
}
