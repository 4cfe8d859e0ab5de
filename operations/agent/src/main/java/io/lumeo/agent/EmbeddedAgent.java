package io.lumeo.agent;

import io.lumeo.agent.process.PendingConfigReload;
import io.lumeo.agent.process.SignalHandlers;
import io.lumeo.agent.process.SystemdNotifier;
import io.lumeo.configuration.ConfigurationLoader;
import io.lumeo.configuration.settings.HostSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Runs an agent on its own thread inside another process. SIGHUP reloads the configuration; the
/// process decides when to stop.
///
/// Thread-safe.
public final class EmbeddedAgent implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(EmbeddedAgent.class.getName());

  private final Agent agent;
  private final SystemdNotifier supervisor;
  private final CountDownLatch terminated = new CountDownLatch(1);
  private @Nullable Thread thread;
  private volatile @Nullable String problem;

  private EmbeddedAgent(Agent agent, SystemdNotifier supervisor) {
    this.agent = agent;
    this.supervisor = supervisor;
  }

  /// Opens the agent. No host is contacted before [#start].
  ///
  /// @param file the main configuration file
  /// @param isReloadSignal whether a SIGHUP requests a reload; the process handles the others
  /// @throws AgentStartupException if the configuration is invalid; lists all errors
  /// @throws IOException if the agent's files cannot be opened
  public static EmbeddedAgent open(
      Path file, Agent.Dependencies parts, BooleanSupplier isReloadSignal) throws IOException {
    // Before the state shows our pid, which others send signals to: an unhandled signal would kill
    // the process.
    var reloads = new PendingConfigReload();
    SignalHandlers.on(
        "HUP",
        () -> {
          if (isReloadSignal.getAsBoolean()) {
            reloads.request();
          }
        });
    SignalHandlers.on(SignalHandlers.RELOAD, reloads::request);
    var agent = Agent.open(file, parts);
    reloads.connect(agent::reload);
    return new EmbeddedAgent(agent, SystemdNotifier.ofProcess());
  }

  /// The agent's shared state, for queries and manual runs.
  public AgentState state() {
    return agent.state();
  }

  /// Starts managing the hosts, and tells the supervisor that the process is ready.
  public synchronized void start() {
    thread = Thread.ofPlatform().name("agent").start(this::run);
  }

  private void run() {
    try {
      agent.run(supervisor);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException | Error e) {
      // The supervisor, if any, misses the heartbeat and restarts the process.
      problem = String.valueOf(e.getMessage());
      LOG.log(System.Logger.Level.ERROR, "the agent has stopped; systems are no longer managed", e);
    } finally {
      terminated.countDown();
    }
  }

  /// Waits until the started agent has been stopped or has failed.
  ///
  /// @throws IOException if it has failed
  /// @throws InterruptedException if the thread is interrupted
  public void awaitTermination() throws IOException, InterruptedException {
    terminated.await();
    if (problem != null) {
      throw new IOException("the agent has stopped: " + problem);
    }
  }

  /// Why the agent ended without being stopped.
  public Optional<String> problem() {
    return Optional.ofNullable(problem);
  }

  /// Reloads the configuration for a caller who has changed the files.
  ///
  /// @return the result of the reload
  public CompletableFuture<ConfigurationLoader.ReloadResult> reload(String author, String reason) {
    return agent.reload(author, reason);
  }

  /// A configured host as the agent has it, also before [#start].
  public ManagedHost setup(HostSettings settings) {
    return agent.setup(settings);
  }

  /// Requests an immediate poll of a host; see [Agent#requestPoll].
  public void requestPoll(String host) {
    agent.requestPoll(host);
  }

  /// Polls a host if it has changed since its last poll; see [Agent#refresh].
  public void refresh(String host) {
    agent.refresh(host);
  }

  /// Stops after running work has finished. The state stays readable.
  public synchronized void stop() {
    agent.stop();
    var running = thread;
    while (running != null && running.isAlive()) {
      try {
        running.join();
      } catch (InterruptedException e) {
        running.interrupt(); // what is under way is cut off then
      }
    }
  }

  /// As [#stop], in a process that goes on and starts another agent.
  public void stopForRestart() {
    agent.expectRestart();
    stop();
  }

  @Override
  public void close() throws IOException {
    stop();
    agent.close();
  }
}
