package io.lumeo.server.cluster;

import io.lumeo.agent.process.SignalHandlers;
import io.lumeo.agent.process.SystemdStatusReporter;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.node.ClusterNode;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.node.NodeSupervisor;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.service.StopSignal;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// `lumeo cluster master`, `datanode` and `gateway`: one node in the foreground.
@Command(
    footer = {
      "",
      "SIGTERM and Ctrl-C stop the node cleanly. SIGUSR1 reopens its log file after rotation."
    })
public final class ClusterNodeCommand implements Callable<Integer> {
  /// Set by `lumeo cluster up`, whose end closes the standard input of its children.
  static final String SUPERVISED = "LUMEO_SUPERVISED";

  private static final System.Logger LOG = System.getLogger(ClusterNodeCommand.class.getName());

  private final PeerIdentity.Role role;
  private final StopSignal stop;

  @Option(
      names = {"-config", "--config"},
      paramLabel = "FILE",
      required = true,
      description = "The node's configuration, in JSON or YAML.")
  private Path file = Path.of("");

  @Option(names = "--check", description = "Check the file and exit, without starting the node.")
  private boolean check;

  @Spec private @Nullable CommandSpec spec;

  public ClusterNodeCommand(PeerIdentity.Role role, StopSignal stop) {
    this.role = role;
    this.stop = stop;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (check) {
      var node = NodeConfiguration.read(file, role);
      var out = Objects.requireNonNull(spec).commandLine().getOut();
      out.printf("%s is a valid configuration of %s%n", file, node.id());
      out.flush();
      return ExitCode.OK.code();
    }
    try (var supervisor = new ComponentSupervisor(ComponentSupervisor.Timing.DEFAULT)) {
      if (role == PeerIdentity.Role.GATEWAY) {
        var monitor = new GatewayConfigurationMonitor(file, supervisor);
        run(withDefaultLog(monitor.read()), supervisor, monitor::keepCopy);
      } else {
        run(withDefaultLog(NodeConfiguration.read(file, role)), supervisor, () -> {});
      }
    }
    return ExitCode.OK.code();
  }

  /// systemd lists the `LogsDirectory` of a unit in this variable, separated by colons.
  private static NodeConfiguration withDefaultLog(NodeConfiguration node) {
    var directories = System.getenv("LOGS_DIRECTORY");
    return node.logDirectory() != null || directories == null || directories.isEmpty()
        ? node
        : node.withLogDirectory(Path.of(directories.split(":", 2)[0]));
  }

  private void run(
      NodeConfiguration configuration, ComponentSupervisor supervisor, Runnable onStarted)
      throws IOException, InterruptedException {
    nameProcess();
    if (System.getenv(SUPERVISED) != null) {
      Thread.ofPlatform().daemon().name("supervisor").start(ClusterNodeCommand::stopAtEndOfInput);
    }
    try (var log =
        ClusterNode.isEstablishedGateway(configuration)
            ? ClusterNodeLog.beginSupervised(configuration, supervisor)
            : ClusterNodeLog.begin(configuration)) {
      SignalHandlers.on("USR1", log::reopen);
      try (var _ = NodeSupervisor.start(configuration, ClusterNodeCommand::die, supervisor)) {
        stop.arm();
        onStarted.run();
        try (var _ = SystemdStatusReporter.start("running as " + configuration.id(), supervisor)) {
          stop.await();
        }
        LOG.log(Level.INFO, "stopping");
      } catch (IOException e) {
        log.toFile("fatal", String.valueOf(e.getMessage()));
        throw e;
      }
      LOG.log(Level.INFO, "stopped");
    }
  }

  /// Sets the process name for `ps` and `killall`.
  private void nameProcess() {
    var name =
        switch (role) {
          case MASTER -> "cluster-master";
          case GATEWAY -> "cluster-gateway";
          case DATANODE, ADMIN, ANONYMOUS -> JsonRecordMapper.enumName(role);
        };
    try {
      Files.writeString(Path.of("/proc/self/comm"), name, StandardOpenOption.WRITE);
    } catch (IOException e) {
      LOG.log(
          Level.WARNING,
          "cannot rename the process, so it is still listed as ''java'': {0}",
          e.getMessage());
    }
  }

  private static void stopAtEndOfInput() {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      LOG.log(Level.WARNING, "lost the connection to the supervising process: {0}", e.getMessage());
    }
    System.exit(ExitCode.OK.code());
  }

  /// Skips the clean shutdown, which would act on unreliable state. The cluster is designed to
  /// survive a crash.
  private static void die(Throwable failure) {
    try {
      LOG.log(Level.ERROR, "fatal: " + failure.getMessage(), failure);
      ClusterNodeLog.current().ifPresent(ClusterNodeLog::drain);
    } finally {
      Runtime.getRuntime().halt(ExitCode.UNEXPECTED.code());
    }
  }
}
