package io.lumeo.agent;

import io.lumeo.agent.process.PendingConfigReload;
import io.lumeo.agent.process.SignalHandlers;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.configuration.ConfigurationLoader;
import io.lumeo.configuration.settings.HostSettings;
import java.io.IOException;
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
  private final CountDownLatch started = new CountDownLatch(1);
  private final CountDownLatch terminated = new CountDownLatch(1);
  private @Nullable Thread thread;
  private volatile @Nullable String problem;

  /// Calls [Agent#open] or [Agent#resume].
  @FunctionalInterface
  public interface Opener {
    /// Opens the agent.
    ///
    /// @throws IOException if its configuration or state is unusable
    Agent open() throws IOException;
  }

  private EmbeddedAgent(Agent agent) {
    this.agent = agent;
  }

  /// Opens the agent. No host is contacted before [#start].
  ///
  /// @param isReloadSignal whether a SIGHUP requests a reload; the process handles the others
  /// @throws AgentStartupException if the configuration is invalid; lists all errors
  public static EmbeddedAgent open(Opener opener, BooleanSupplier isReloadSignal)
      throws IOException {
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
    var agent = opener.open();
    reloads.connect(agent::reload);
    return new EmbeddedAgent(agent);
  }

  /// The agent's shared state, for queries and manual runs.
  public AgentState state() {
    return agent.state();
  }

  /// Starts managing the hosts in the background, unless it has been started before.
  public synchronized void start(ComponentSupervisor supervisor) {
    if (thread == null) {
      thread = Thread.ofPlatform().daemon().name("agent").start(() -> run(supervisor));
    }
  }

  /// Waits until the started agent runs.
  ///
  /// @throws IOException if it has failed, then or since
  public void requireRunning() throws IOException, InterruptedException {
    started.await();
    if (problem != null) {
      throw new IOException("the agent has stopped: " + problem);
    }
  }

  private void run(ComponentSupervisor supervisor) {
    try {
      agent.run(supervisor, started::countDown);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException | Error e) {
      problem = ComponentSupervisor.reasonOf(e);
      LOG.log(System.Logger.Level.DEBUG, "the agent has stopped", e);
    } finally {
      started.countDown();
      terminated.countDown();
    }
  }

  /// Waits until the started agent has been stopped or has failed.
  public void awaitTermination() throws IOException, InterruptedException {
    terminated.await();
    requireRunning();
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

  @Override
  public void close() throws IOException {
    stop();
    agent.close();
  }
}
