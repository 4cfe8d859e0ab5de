package io.lumeo.server;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.cli.SubcommandDefinition;
import io.lumeo.cli.operations.CliCommandRegistry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.common.text.ProcessText;
import io.lumeo.common.text.UndecodableTextException;
import io.lumeo.plugins.PluginCommands;
import io.lumeo.server.cluster.ClusterCredentialsCommand;
import io.lumeo.server.cluster.ClusterExportMasterCommand;
import io.lumeo.server.cluster.ClusterInitCommand;
import io.lumeo.server.cluster.ClusterJoinCommand;
import io.lumeo.server.cluster.ClusterMoveMastersCommand;
import io.lumeo.server.cluster.ClusterNodeCommand;
import io.lumeo.server.cluster.ClusterResolveDisksCommand;
import io.lumeo.server.cluster.ClusterRestoreDataCommand;
import io.lumeo.server.cluster.ClusterRestoreMasterCommand;
import io.lumeo.server.cluster.ClusterUpCommand;
import io.lumeo.server.cluster.DatanodeVerifyCommand;
import io.lumeo.server.cluster.RestoreDrillCommand;
import io.lumeo.service.StopSignal;
import io.lumeo.service.environment.ProcessEnvironment;
import java.util.List;
import java.util.stream.Stream;

/// The entry point of `lumeo`.
public final class Main {
  private Main() {}

  public static void main(String[] arguments) {
    try {
      ProcessText.requireDecoded(arguments);
      run(ProcessEnvironment.real(), arguments);
    } catch (UndecodableTextException e) {
      CliConsole.system().warn(String.valueOf(e.getMessage()));
      System.exit(ExitCode.of(e).code());
    }
  }

  /// Runs the command line and exits the process.
  static void run(ProcessEnvironment environment, String[] typed) {
    var arguments = LumeoCommand.expandArguments(typed);
    var console = CliConsole.system();
    var shutdown = new GracefulShutdownHook();
    var entries = entries(environment, console, shutdown);
    int exitCode = ExitCode.UNEXPECTED.code();
    try {
      exitCode = LumeoCommand.run(console, entries, arguments);

      shutdown.flush(console.out());
    } finally {
      shutdown.ended(exitCode); // or an Error would leave the hook, and so the process, waiting
    }
    System.exit(exitCode);
  }

  /// All commands.
  static List<SubcommandDefinition> entries(
      ProcessEnvironment environment, CliConsole console, StopSignal stop) {
    var up =
        new SubcommandDefinition(
            "up",
            "Run the server, creating its pool if needed.",
            () -> new UpCommand(environment, console, stop));

    var service =
        new SubcommandDefinition(
            "service",
            "Install the server as a systemd service, which starts at boot.",
            () -> new SystemServiceCommands(environment, console));
    var login =
        new SubcommandDefinition(
            "login",
            "Print a one-time login link for the web console.",
            () -> new LoginCommand(environment, console));
    return Stream.of(
            List.of(up, service, login),
            CliCommandRegistry.entries(environment, console, stop),
            PluginCommands.entries(new CliSession(environment, console, stop)),
            clusterProcesses(environment, console, stop))
        .flatMap(List::stream)
        .toList();
  }

  private static List<SubcommandDefinition> clusterProcesses(
      ProcessEnvironment environment, CliConsole console, StopSignal stop) {
    return List.of(
        new SubcommandDefinition(
            "cluster up",
            "Run a test cluster on this machine, creating it if needed.",
            () -> new ClusterUpCommand(environment, console, stop)),
        new SubcommandDefinition(
            "cluster init",
            "Initialize a cluster: its CA, first master and administrator.",
            () -> new ClusterInitCommand(console)),
        new SubcommandDefinition(
            "cluster join",
            "Obtain administrator credentials with a join token.",
            () -> new ClusterJoinCommand(console)),
        new SubcommandDefinition(
            "cluster credentials",
            "Issue administrator credentials on a master, without a token.",
            () -> new ClusterCredentialsCommand(console)),
        new SubcommandDefinition(
            "cluster export-master",
            "Back up a stopped master, for recovery after the quorum is lost.",
            () -> new ClusterExportMasterCommand(environment, console)),
        new SubcommandDefinition(
            "cluster restore-master",
            "Restore a stopped master from a backup.",
            () -> new ClusterRestoreMasterCommand(environment, console)),
        new SubcommandDefinition(
            "cluster restore-data",
            "Restore a stopped datanode's disks from a data backup.",
            () -> new ClusterRestoreDataCommand(environment, console)),
        new SubcommandDefinition(
            "cluster move-masters",
            "Tell the master on this machine the new addresses of masters.",
            () -> new ClusterMoveMastersCommand(console)),
        new SubcommandDefinition(
            "cluster resolve-disks",
            "Recover a stopped datanode whose disks were reverted to older data.",
            () -> new ClusterResolveDisksCommand(console)),
        new SubcommandDefinition(
            "cluster drill",
            "Test a backup by restoring it into a temporary cluster.",
            () -> new RestoreDrillCommand(environment, console)),
        new SubcommandDefinition(
            "cluster master",
            "Run a master, which stores the cluster's metadata.",
            () -> new ClusterNodeCommand(PeerIdentity.Role.MASTER, stop)),
        new SubcommandDefinition(
            "cluster datanode",
            "Run a datanode, which stores replicas.",
            () -> new ClusterNodeCommand(PeerIdentity.Role.DATANODE, stop)),
        new SubcommandDefinition(
            "cluster verify",
            "Check the datanodes on this machine for damage.",
            () -> new DatanodeVerifyCommand(console)),
        new SubcommandDefinition(
            "cluster gateway",
            "Run a gateway, which serves NBD and S3 clients.",
            () -> new ClusterNodeCommand(PeerIdentity.Role.GATEWAY, stop)));
  }
}
