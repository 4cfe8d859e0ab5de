package io.lumeo.agent;

import io.lumeo.commands.LocalCommands;
import io.lumeo.configuration.ConfigurationSource;
import io.lumeo.configuration.HostSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// An agent in a process that does other things too, on a thread of its own. SIGHUP has it read its
/// configuration again; when to stop is for the process to say.
///
/// Safe for use by several threads.
public final class EmbeddedAgent implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(EmbeddedAgent.class.getName());

  private final Agent agent;
  private final Supervisor supervisor;
  private @Nullable Thread thread;
  private volatile @Nullable String problem;

  private EmbeddedAgent(Agent agent, Supervisor supervisor) {
    this.agent = agent;
    this.supervisor = supervisor;
  }

  /// Opens it. Nothing is asked of any host before [#begin].
  ///
  /// @param file the configuration's main file
  /// @param isMeant whether a SIGHUP asks for a reload; the process has its own way with others
  /// @throws AgentRefused if the configuration is not right, with all its mistakes
  /// @throws IOException if it cannot be opened, with the reason
  public static EmbeddedAgent open(Path file, Agent.Parts parts, BooleanSupplier isMeant)
      throws IOException {
    // Before the state has the number of this process, from which others know whom to tell: a
    // signal that nobody hears ends it.
    var reloads = new Reloads();
    Signals.on(
        "HUP",
        () -> {
          if (isMeant.getAsBoolean()) {
            reloads.ask();
          }
        });
    var agent = Agent.open(file, parts);
    reloads.to(agent::reload);
    return new EmbeddedAgent(
        agent,
        Supervisor.of(name -> Optional.ofNullable(System.getenv(name)), LocalCommands.direct()));
  }

  /// What its parts have in common, for those who ask and do by hand what it does.
  public AgentState state() {
    return agent.state();
  }

  /// Looks after its hosts from now on, and tells the supervisor of the process that it is ready.
  public synchronized void begin() {
    thread = Thread.ofPlatform().name("agent").start(this::run);
  }

  private void run() {
    try {
      agent.run(supervisor);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException e) {
      // The supervisor, if there is one, hears no more of it, and starts the process anew.
      problem = String.valueOf(e.getMessage());
      LOG.log(System.Logger.Level.ERROR, "nobody looks after the hosts any more", e);
    }
  }

  /// Why it has ended although nobody stopped it.
  public Optional<String> problem() {
    return Optional.ofNullable(problem);
  }

  /// Has it read its configuration again, for somebody who has changed the files.
  ///
  /// @return what came of it, once it has
  public CompletableFuture<ConfigurationSource.Change> reload(String author, String reason) {
    return agent.reload(author, reason);
  }

  /// A configured host as the agent has it, also before [#begin].
  public HostSetup setup(HostSettings settings) {
    return agent.setup(settings);
  }

  /// See [Agent#refresh].
  public void refresh(String host) {
    agent.refresh(host);
  }

  /// Lets what is under way end. What it remembers can still be asked for.
  public synchronized void end() {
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
    end();
    agent.close();
  }
}
