package io.lumeo.host.kernel;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Limits calls to an NBD server, which may never answer.
public final class ServerCalls {
  /// That of the server's handshake.
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private ServerCalls() {}

  /// Makes a call on a thread of its own.
  ///
  /// @throws IOException if it fails, or takes more than 30 seconds
  public static <T> T withTimeout(Callable<T> call) throws IOException {
    var task = new FutureTask<>(call);
    Thread.ofPlatform().daemon().start(task);
    try {
      return task.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e);
    } catch (TimeoutException e) {
      throw new IOException("no answer within %d s".formatted(TIMEOUT.toSeconds()), e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    } finally {
      task.cancel(true); // closes the socket
    }
  }
}
