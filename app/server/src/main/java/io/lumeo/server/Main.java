package io.lumeo.server;

import io.lumeo.agent.watch.Watch;
import io.lumeo.cli.Console;
import io.lumeo.cli.Entry;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Lumeo;
import io.lumeo.cli.Version;
import io.lumeo.cli.operations.AllCommands;
import io.lumeo.cluster.protocol.Peer;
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

  /// Does what the words say, as the last thing that the process does.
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
            "Serves the pool in DIR over NBD and REST; makes one if there is none.",
            () -> new UpCommand(environment, console, stop));
    var serve =
        new Entry(
            "serve",
            "Serves and looks after everything that a configuration names.",
            () -> new ServeCommand(environment, console, stop));
    var login =
        new Entry(
            "login",
            "Prints a link that signs you in to the web console.",
            () -> new LoginCommand(environment, console));
    return Stream.of(
            List.of(up, serve, login),
            AllCommands.entries(environment, console, stop, Watch.factory(Version.current())),
            clusterProcesses(environment, console, stop))
        .flatMap(List::stream)
        .toList();
  }

  private static List<Entry> clusterProcesses(
      ProcessEnvironment environment, Console console, StopSignal stop) {
    return List.of(
        new Entry(
            "cluster up",
            "Runs a whole cluster on this machine, in DIR; makes one if there is none.",
            () -> new ClusterUpCommand(environment, console, stop)),
        new Entry(
            "cluster init",
            "Founds a cluster for real machines: its authority, first master and administrator.",
            () -> new ClusterInitCommand(console)),
        new Entry(
            "cluster join",
            "Gets the credentials of a further administrator, for a token.",
            () -> new ClusterJoinCommand(console)),
        new Entry(
            "cluster export-master",
            "Makes a backup from one stopped master, to recover without a leader.",
            () -> new ClusterExportMasterCommand(environment, console)),
        new Entry(
            "cluster restore-master",
            "Unpacks a backup for a stopped master, which begins with it at its next start.",
            () -> new ClusterRestoreMasterCommand(environment, console)),
        new Entry(
            "cluster restore-data",
            "Fills the disks of a stopped datanode from a backup of the data.",
            () -> new ClusterRestoreDataCommand(environment, console)),
        new Entry(
            "cluster resolve-disks",
            "Accepts or sets aside a stopped datanode's disks that were put back in time.",
            () -> new ClusterResolveDisksCommand(console)),
        new Entry(
            "cluster drill",
            "Restores a backup into a second cluster, verifies it, and reports the time.",
            () -> new ClusterDrillCommand(environment, console)),
        new Entry(
            "cluster master",
            "Runs a master, which keeps the cluster's decisions.",
            () -> new NodeCommand(Peer.Role.MASTER, stop)),
        new Entry(
            "cluster datanode",
            "Runs a datanode, which keeps replicas on its disks.",
            () -> new NodeCommand(Peer.Role.DATANODE, stop)),
        new Entry(
            "cluster verify",
            "Checks the datanodes of this machine for damage.",
            () -> new VerifyCommand(console)),
        new Entry(
            "cluster gateway",
            "Runs a gateway, which serves the cluster's volumes over NBD.",
            () -> new NodeCommand(Peer.Role.GATEWAY, stop)));
  }
}
