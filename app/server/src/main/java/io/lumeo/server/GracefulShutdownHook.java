package io.lumeo.server;

import io.lumeo.common.supervisor.IsolatedTaskRunner;
import io.lumeo.service.StopSignal;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;

/// Turns Ctrl-C and SIGTERM into a graceful shutdown with the command's exit code.
///
/// On these signals the JVM runs its hooks and always exits with 130 or 143. This hook waits for
/// the command and exits with its code instead: a requested stop that worked is a success.
final class GracefulShutdownHook implements StopSignal {
  private final CountDownLatch requested = new CountDownLatch(1);
  private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();

  @Override
  public void arm() {
    Runtime.getRuntime()
        .addShutdownHook(
            Thread.ofPlatform()
                .name("shutdown")
                .unstarted(() -> {
                  requested.countDown();
                  Runtime.getRuntime().halt(exitCode.join());
                }));
  }

  @Override
  public boolean isRequested() {
    return requested.getCount() == 0;
  }

  @Override
  public void await() {
    try {
      requested.await();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /// Flushes the output. After a stop request, a reader that hangs delays the exit by seconds at
  /// most.
  void flush(PrintWriter output) {
    if (isRequested()) {
      new IsolatedTaskRunner<PrintWriter>("flush", Duration.ofSeconds(5))
          .run(List.of(output), PrintWriter::flush);
    } else {
      output.flush();
    }
  }

  /// Signals that the command has finished and all output is printed.
  void ended(int code) {
    exitCode.complete(code);
  }
}
