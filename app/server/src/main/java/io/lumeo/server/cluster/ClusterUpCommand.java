package io.lumeo.server.cluster;

import io.lumeo.agent.process.HeapTrimmer;
import io.lumeo.block.StorageException;
import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.DirectoryLock;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.node.PortChecker;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.server.LumeoServer;
import io.lumeo.server.ServerAgentRuntime;
import io.lumeo.server.ServerLog;
import io.lumeo.server.ServerOptions;
import io.lumeo.service.StopSignal;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo cluster up`: a whole cluster on this machine, as child processes, with the console and
/// the agent in this one.
@Command(
    footer = {
      "",
      "This is for evaluation and testing: all replicas are on one disk. Ctrl-C and"
          + " SIGTERM stop all nodes cleanly, and the data is kept."
    })
public final class ClusterUpCommand implements Callable<Integer> {
  private static final String LOOPBACK = "127.0.0.1";
  private static final int CONSOLE_PORT = 9000;
  private static final int CONSOLE_PORTS = 100;
  private static final ClusterAdminRequest.ListVolumes LIST =
      new ClusterAdminRequest.ListVolumes(null, 100, false);
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);

  private final ProcessEnvironment environment;
  private final CliConsole console;
  private final StopSignal stop;

  @Parameters(
      paramLabel = "DIR",
      arity = "0..1",
      description = "The cluster's directory (default: ./lumeo-cluster).")
  private Path directory = Path.of("lumeo-cluster");

  @Option(
      names = "--rest",
      paramLabel = "ADDRESS",
      description =
          "Listen address of the console and REST (default: the first free port from 9000).")
  private @Nullable String rest;

  @Option(
      names = "--address",
      paramLabel = "IP",
      description = "Listen address of a new cluster's nodes (default: " + LOOPBACK + ").")
  private String address = LOOPBACK;

  @Option(
      names = "--restart-after",
      paramLabel = "TIME",
      description = "Delay before a stopped node is restarted (default: 20s).")
  private Duration restartAfter = Duration.ofSeconds(20);

  public ClusterUpCommand(ProcessEnvironment environment, CliConsole console, StopSignal stop) {
    this.environment = environment;
    this.console = console;
    this.stop = stop;
  }

  @Override
  public Integer call() throws IOException {
    var dir = new ClusterAdminDirectory(directory);
    try (var _ = DirectoryLock.acquire(dir.path());
        var log = ServerLog.begin(directory)) {
      boolean isNew = !dir.isInitialized();
      var cluster =
          isNew
              ? LocalCluster.create(dir, new LocalCluster.ClusterTopology(3, 4, 2, address))
                  .withS3()
              : LocalCluster.open(dir);
      log.open();
      cluster.renewExpiringCertificates();
      stop.arm();
      try (var nodes = new NodeProcessSupervisor(cluster, console, restartAfter)) {
        nodes.startAll();
        serve(cluster, nodes, isNew);
        console.print("stopping: gateways, then datanodes, then masters\n");
      }
    }
    console.print("stopped\n");
    return ExitCode.OK.code();
  }

  /// Returns when it is asked to stop.
  private void serve(LocalCluster cluster, NodeProcessSupervisor nodes, boolean isNew)
      throws IOException {
    var file = cluster.directory().configuration();
    var configuration = new ConfigurationFile(file).read();
    ServerAgentRuntime.Factory operations =
        pool -> Optional.of(ServerAgentRuntime.open(file, configuration, environment, pool));
    try (var server =
            LumeoServer.start(cluster.directory().path(), restAddress(cluster), operations);
        var _ = HeapTrimmer.start(LumeoServer.HEAP_CHECK_INTERVAL)) {
      if (!awaitReady(cluster, nodes)) {
        return;
      }
      var volume = firstVolume(cluster);
      server.warnings().forEach(console::warn);
      console.print(
          new ClusterStartupBanner(cluster, nodes, server, directory)
              .text(isNew, volume, restartAfter));
      nodes.supervise();
      server.startManagement();
      stop.await();
    }
  }

  /// False if it was asked to stop meanwhile.
  private boolean awaitReady(LocalCluster cluster, NodeProcessSupervisor nodes) throws IOException {
    try {
      cluster.awaitReady(START_TIMEOUT, () -> !stop.isRequested() && nodes.allRunning());
      return true;
    } catch (StorageException.Unavailable notReady) {
      if (stop.isRequested()) {
        return false;
      }
      nodes.requireAllRunning();
      throw notReady;
    }
  }

  /// The first volume has a replica beside the first gateway, which reads from that one.
  private static Optional<VolumeInfo> firstVolume(LocalCluster cluster) throws IOException {
    try (var admin = ClusterAdminClient.open(cluster.directory().credentials())) {
      if (call(admin, LIST).sequence() == 0) { // also if the first start was interrupted
        var uuid = UUID.randomUUID().toString();
        var options =
            new ClusterVolumeChange.Options(
                ReplicaCounts.DEFAULT.replicas(),
                ReplicaCounts.DEFAULT.minReplicas(),
                false,
                cluster.node("gateway-1").host(),
                false);
        var create =
            new ClusterVolumeChange.Create(
                uuid,
                ServerOptions.FIRST_VOLUME,
                ServerOptions.FIRST_VOLUME_BYTES,
                options,
                new TreeSet<>());
        call(admin, new ClusterAdminRequest.Submit(uuid, create));
      }
      return call(admin, LIST).volumes().stream()
          .filter(volume -> !volume.snapshot() && !volume.trashed())
          .min(Comparator.comparing(VolumeInfo::createdAt));
    }
  }

  private static <R extends Record> R call(ClusterAdminClient admin, ClusterAdminRequest<R> request)
      throws IOException {
    return admin.call(request, Duration.ofSeconds(15), START_TIMEOUT);
  }

  /// The nodes may not have taken their ports yet.
  private InetSocketAddress restAddress(LocalCluster cluster) throws StorageException {
    if (rest != null) {
      var wanted = ServerOptions.address(rest);
      ServerOptions.requireLoopback("REST", wanted);
      return wanted;
    }
    int free =
        IntStream.range(CONSOLE_PORT, CONSOLE_PORT + CONSOLE_PORTS)
            .filter(port -> cluster.nodes().stream().noneMatch(node -> node.port() == port))
            .filter(port -> PortChecker.isFree(LOOPBACK, port))
            .findFirst()
            .orElse(0);
    return ServerOptions.address(LOOPBACK + ":" + free);
  }
}
