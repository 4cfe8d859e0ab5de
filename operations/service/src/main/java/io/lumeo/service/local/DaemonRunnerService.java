package io.lumeo.service.local;

import io.lumeo.agent.MonitoringListener;
import io.lumeo.agent.process.AgentProcess;
import io.lumeo.agent.process.SystemdNotifier;
import io.lumeo.block.StorageException;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.helper.RootHelperServer;
import io.lumeo.host.HostDaemon;
import io.lumeo.service.config.ConfigurationFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/// Runs the agent or the root helper in this process until it is stopped.
public record DaemonRunnerService(LocalServiceContext context) {
  /// Runs the agent.
  ///
  /// @param started receives the configuration file before the agent starts
  /// @throws StorageException.Busy if another agent has the state
  /// @throws IOException if the configuration or the state database cannot be accessed
  /// @throws InterruptedException if the thread is interrupted
  public void runAgent(MonitoringListener.Factory monitoring, Consumer<Path> started)
      throws IOException, InterruptedException {
    var environment = context.environment();
    var file = ConfigurationFile.of(context.selector().configuration(), environment);
    var other = environment.agentPid(file.read());
    if (other.isPresent()) {
      throw new StorageException.Busy(
          "an agent is already running for this configuration (process %d); stop it first"
              .formatted(other.getAsLong()));
    }
    started.accept(file.path());
    context.requester().stop().arm();
    AgentProcess.run(file.path(), new HostResolver(environment).agentParts(monitoring));
  }

  /// Runs the root helper.
  ///
  /// @param users who may connect, besides root
  /// @param started called when the socket listens
  /// @throws IOException if the socket cannot be opened
  /// @throws InterruptedException if the thread is interrupted
  public void runHelper(Path socket, List<String> users, Runnable started)
      throws IOException, InterruptedException {
    var allowed = new HashSet<>(users);
    allowed.add("root");
    try (var _ = RootHelperServer.start(socket, LocalCommandRunner.direct(), allowed)) {
      var daemon = HostDaemon.create(this::awaitStop);
      started.run();
      context.requester().stop().arm();
      reportListening(socket);
      daemon.runAsHelper(allowed);
    }
  }

  /// Supervises this host's attachments while there are any, unless the root helper does.
  ///
  /// @throws IOException if the caller is not root
  /// @throws InterruptedException if the thread is interrupted
  public void runHelperOnDemand() throws IOException, InterruptedException {
    context.requester().stop().arm();
    HostDaemon.create(this::awaitStop).runOnDemand();
  }

  private boolean awaitStop(Duration timeout) {
    LockSupport.parkNanos(timeout.toNanos());
    return context.requester().stop().isRequested() || Thread.currentThread().isInterrupted();
  }

  /// Tells systemd, if it has started this process, that dependent units may start.
  ///
  /// @throws InterruptedException if the thread is interrupted
  public static void reportListening(Path socket) throws InterruptedException {
    SystemdNotifier.ofProcess().ready("listening on " + socket);
  }
}
