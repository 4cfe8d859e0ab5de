package io.lumeo.host.kernel;

import io.lumeo.common.BoundedCall;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;

/// Limits calls to an NBD server, which may never answer.
public final class ServerCalls {
  /// That of the server's handshake.
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private ServerCalls() {}

  /// Makes a call on a thread of its own. A timeout or an interrupt closes its socket.
  ///
  /// @throws IOException if it fails, or takes more than 30 seconds
  public static <T> T withTimeout(Callable<T> call) throws IOException {
    return BoundedCall.start("nbd call", call)
        .awaitOrCancel(TIMEOUT)
        .result()
        .orElseThrow(() -> new IOException("no answer within %d s".formatted(TIMEOUT.toSeconds())));
  }
}
