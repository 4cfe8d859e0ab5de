package io.lumeo.agent.process;

import io.lumeo.agent.Agent;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiConsumer;

/// Runs an agent as its own process: SIGHUP reloads, SIGTERM and SIGINT stop.
public final class AgentProcess {
  /// How often the heap is checked.
  private static final Duration HEAP_CHECK_INTERVAL = Duration.ofSeconds(15);

  private AgentProcess() {}

  /// Runs an agent until it is stopped. Process shutdown waits for running work to finish.
  ///
  /// @param file the configuration's main file
  /// @throws IOException if it does not start, with the reason
  /// @throws InterruptedException if the thread is interrupted
  public static void run(Path file, Agent.Dependencies dependencies)
      throws IOException, InterruptedException {
    run(file, dependencies, SignalHandlers::on, SystemdNotifier.ofProcess());
  }

  /// Runs an agent with the given signal registration and supervisor.
  ///
  /// @throws IOException if it cannot start
  /// @throws InterruptedException if the thread is interrupted
  public static void run(
      Path file,
      Agent.Dependencies dependencies,
      BiConsumer<String, Runnable> signals,
      SystemdNotifier supervisor)
      throws IOException, InterruptedException {
    var ended = new CountDownLatch(1);
    // Before the state shows our pid, which others send signals to: an unhandled signal would kill
    // the process.
    var reloads = new PendingConfigReload();
    signals.accept("HUP", reloads::request);
    signals.accept(SignalHandlers.RELOAD, reloads::request);
    try (var agent = Agent.open(file, dependencies);
        var _ = HeapTrimmer.start(HEAP_CHECK_INTERVAL)) {
      reloads.connect(agent::reload);
      Runtime.getRuntime()
          .addShutdownHook(
              new Thread(
                  () -> {
                    agent.stop();
                    await(ended);
                  },
                  "agent stop"));
      agent.run(supervisor);
    } finally {
      ended.countDown();
    }
  }

  private static void await(CountDownLatch ended) {
    try {
      ended.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
