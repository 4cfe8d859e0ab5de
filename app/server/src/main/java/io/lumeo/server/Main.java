package io.lumeo.server;

import io.lumeo.agent.watch.AgentMonitoring;
import io.lumeo.cli.Console;
import io.lumeo.cli.Entry;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Lumeo;
import io.lumeo.cli.Version;
import io.lumeo.cli.operations.AllCommands;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.server.cluster.ClusterDrillCommand;
import io.lumeo.server.cluster.ClusterExportMasterCommand;
import io.lumeo.server.cluster.ClusterInitCommand;
import io.lumeo.server.cluster.ClusterJoinCommand;
import io.lumeo.server.cluster.ClusterResolveDisksCommand;
import io.lumeo.server.cluster.ClusterRestoreDataCommand;
import io.lumeo.server.cluster.ClusterRestoreMasterCommand;
import io.lumeo.server.cluster.ClusterUpCommand;
import io.lumeo.server.cluster.NodeCommand;
import io.lumeo.server.cluster.VerifyCommand;
import io.lumeo.service.StopSignal;
import io.lumeo.service.local.ProcessEnvironment;
import java.util.List;
import java.util.stream.Stream;

/// The entry point of `lumeo`.
public final class Main {
  private Main() {}

  public static void main(String[] arguments) {
    run(ProcessEnvironment.real(), arguments);
  }

  /// Runs the command line and exits the process.
  static void run(ProcessEnvironment environment, String[] typed) {
    var arguments = Lumeo.words(typed);
    var console = Console.system();
    var shutdown = new Shutdown();
    var entries = entries(environment, console, shutdown);
    int exitCode = ExitCode.UNEXPECTED.code();
    try {
      exitCode = Lumeo.run(console, entries, arguments);
      console.out().flush();
    } finally {
      shutdown.ended(exitCode); // or an Error would leave the hook, and so the process, waiting
    }
    System.exit(exitCode);
  }

  /// All commands.
  static List<Entry> entries(ProcessEnvironment environment, Console console, StopSignal stop) {
    var up =
        new Entry(
            "up",
            "Serve a pool over NBD and REST, creating it if needed.",
            () -> new UpCommand(environment, console, stop));
    var serve =
        new Entry(
            "serve",
            "Run the server: agent, REST API, web console and NBD.",
            () -> new ServeCommand(environment, console, stop));
    var login =
        new Entry(
            "login",
            "Print a one-time login link for the web console.",
            () -> new LoginCommand(environment, console));
    return Stream.of(
            List.of(up, serve, login),
            AllCommands.entries(environment, console, stop, AgentMonitoring.factory(Version.current())),
            clusterProcesses(environment, console, stop))
        .flatMap(List::stream)
        .toList();
  }

  private static List<Entry> clusterProcesses(
      ProcessEnvironment environment, Console console, StopSignal stop) {
    return List.of(
        new Entry(
            "cluster up",
            "Run a test cluster on this machine, creating it if needed.",
            () -> new ClusterUpCommand(environment, console, stop)),
        new Entry(
            "cluster init",
            "Initialize a cluster: its CA, first master and administrator.",
            () -> new ClusterInitCommand(console)),
        new Entry(
            "cluster join",
            "Obtain administrator credentials with a join token.",
            () -> new ClusterJoinCommand(console)),
        new Entry(
            "cluster export-master",
            "Back up a stopped master, to recover without a quorum.",
            () -> new ClusterExportMasterCommand(environment, console)),
        new Entry(
            "cluster restore-master",
            "Restore a stopped master from a backup.",
            () -> new ClusterRestoreMasterCommand(environment, console)),
        new Entry(
            "cluster restore-data",
            "Restore a stopped datanode's disks from a data backup.",
            () -> new ClusterRestoreDataCommand(environment, console)),
        new Entry(
            "cluster resolve-disks",
            "Accept or set aside the rolled-back disks of a stopped datanode.",
            () -> new ClusterResolveDisksCommand(console)),
        new Entry(
            "cluster drill",
            "Test a backup by restoring it into a temporary cluster.",
            () -> new ClusterDrillCommand(environment, console)),
        new Entry(
            "cluster master",
            "Run a master, which stores the cluster's metadata.",
            () -> new NodeCommand(PeerIdentity.Role.MASTER, stop)),
        new Entry(
            "cluster datanode",
            "Run a datanode, which stores replicas.",
            () -> new NodeCommand(PeerIdentity.Role.DATANODE, stop)),
        new Entry(
            "cluster verify",
            "Check the datanodes on this machine for damage.",
            () -> new VerifyCommand(console)),
        new Entry(
            "cluster gateway",
            "Run a gateway, which serves NBD and S3 clients.",
            () -> new NodeCommand(PeerIdentity.Role.GATEWAY, stop)));
  }
}
