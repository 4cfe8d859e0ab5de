package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.api.BlockingClusterClient;
import io.lumeo.cluster.api.ChunkRoutes;
import io.lumeo.cluster.api.ClusterRoutes;
import io.lumeo.cluster.api.DirectoryRuleRoutes;
import io.lumeo.cluster.api.ErasureCodingRoutes;
import io.lumeo.cluster.api.FileMetadataRoutes;
import io.lumeo.cluster.api.NodeRoutes;
import io.lumeo.cluster.api.RaftRoutes;
import io.lumeo.cluster.master.MasterSettings;
import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.master.server.Master;
import io.lumeo.cluster.metadata.ClusterMetadataCommandCodec;
import io.lumeo.cluster.network.CertificateAuthority;
import io.lumeo.cluster.network.CertificateRenewer;
import io.lumeo.cluster.network.CertificateService;
import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.network.TlsRpcTransport;
import io.lumeo.cluster.node.rocksdb.MasterDiskMonitor;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.common.DurableFiles;
import io.lumeo.http.ApiRoute;
import io.lumeo.problem.Problem;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// Assembles and starts a master, and reports its health and metrics.
final class MasterBootstrap implements NodeHealthReporter {
  private static final System.Logger LOG = System.getLogger(MasterBootstrap.class.getName());
  private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration JOIN_RETRY_DELAY = Duration.ofSeconds(2);

  private final ReplicatedLog log;
  private final Master master;
  private final MasterStateMachine machine;
  private final MasterDiskMonitor disk;

  private MasterBootstrap(
      ReplicatedLog log, Master master, MasterStateMachine machine, MasterDiskMonitor disk) {
    this.disk = disk;
    this.log = log;
    this.master = master;
    this.machine = machine;
  }

  static void start(
      ClusterNode node, NodeCredentials credentials, NodeConfiguration.MasterConfig role)
      throws IOException {
    var configuration = node.configuration();
    var ca = CertificateAuthority.load(configuration.certificates());
    ca.renewIfExpiring(credentials);
    var loop = node.openLoop();
    var network = node.register(new TlsRpcTransport(loop, credentials));
    var settings =
        new ConsensusProvider.Settings(
            configuration.raftDirectory(),
            new InetSocketAddress(configuration.listen(), role.raftPort()),
            role.electionTimeout(),
            role.firstElectionTimeout(),
            role.maxLogBytes(),
            node.onFatal());
    var restore = new MasterRestorer(configuration, credentials);
    var consensus = consensus();
    var backup = restore.begin(consensus);
    var raft =
        new RaftLogOpener(configuration, settings, credentials, loop, network).open(consensus);
    node.register(raft.stored());
    var log = node.register(raft.log());
    var versions = new PeerVersionTracker(loop, network, log, node.onFatal());
    var own =
        new MasterSettings(
            credentials.clusterUuid(),
            configuration.timings(),
            versions::minMasterVersion,
            ClusterMetadataCommandCodec::requiredVersion,
            Runtime.getRuntime().maxMemory());
    // On the loop, where entries are being applied already.
    var master =
        CompletableFuture.supplyAsync(() -> new Master(loop, network, log, raft.state(), own), loop)
            .join();
    // Only a master that was never a member requests to join; a removed one stays out. The marker
    // tells them apart after a restart, because a new master learns the members before it is one.
    var joinMarker = configuration.dataDirectory().resolve("joining");
    if (CompletableFuture.supplyAsync(log::status, loop).join().members().isEmpty()) {
      DurableFiles.write(joinMarker, new byte[0]);
    }
    boolean mustJoin = Files.exists(joinMarker) && !configuration.masters().isEmpty();
    var disk =
        new MasterDiskMonitor(
            loop,
            network,
            log,
            () ->
                new MasterDiskMonitor.Measurement(
                    raft.stored().store().diskUsage(),
                    Files.exists(joinMarker),
                    consensus.listQuarantined(settings.directory())));
    loop.execute(() -> {
      backup.ifPresent(given -> {
        master.restoreFrom(given);
        restore.cleanUpWhenRestored(loop, raft.state());
      });
      restore.recordRemovals(loop, raft.state());
      master.start();
      versions.start();
      disk.start();
      CertificateRenewer.start(loop, network, credentials, List.of(configuration.endpoint()));
      if (mustJoin) {
        var others = new MasterClient(loop, network, configuration.masters());
        requestMembership(loop, others, configuration.member(role), joinMarker);
      }
    });
    var logged =
        new AuditLoggingService(master, raft.state(), () -> log.leaderTerm() > 0, node.requests());
    var service =
        new CertificateService(loop, ca, credentials, master, versions.wrap(disk.wrap(logged)));
    var calls = new BlockingClusterClient(loop, network, configuration.endpoint());
    var monitor = new MasterBootstrap(log, master, raft.state(), disk);
    node.listen(loop, credentials, service, monitor, routes(calls, new RaftRoutes(loop, log)));
  }

  private static List<ApiRoute> routes(BlockingClusterClient calls, RaftRoutes raft) {
    var routes = new ArrayList<ApiRoute>();
    routes.addAll(raft.routes());
    routes.addAll(new ClusterRoutes(calls).routes());
    routes.addAll(new ChunkRoutes(calls).routes());
    routes.addAll(new NodeRoutes(calls).routes());
    routes.addAll(new ErasureCodingRoutes(calls).routes());
    routes.addAll(new FileMetadataRoutes(calls).routes());
    routes.addAll(new DirectoryRuleRoutes(calls).routes());
    return routes;
  }

  static ConsensusProvider consensus() throws StorageException {
    return ServiceLoader.load(ConsensusProvider.class)
        .findFirst()
        .orElseThrow(() ->
            new StorageException.Unsupported(
                "the cluster libraries are not on the class path; start with bin/lumeo"));
  }

  private static void requestMembership(
      EventLoop loop, MasterClient others, ReplicatedLog.RaftMember self, Path joinMarker) {
    loop.onComplete(
        others
            .call(new ClusterAdminRequest.AddMaster(self), JOIN_TIMEOUT, JOIN_TIMEOUT)
            .thenCompose(_ -> loop.runBlocking(() -> Files.deleteIfExists(joinMarker))),
        _ -> LOG.log(Level.INFO, "{0} joined the Raft group", self.node()),
        failure -> {
          LOG.log(
              Level.WARNING,
              "master {0} is not a member of the Raft group yet: {1}",
              self.node(),
              failure.getMessage());
          loop.schedule(JOIN_RETRY_DELAY, () -> requestMembership(loop, others, self, joinMarker));
        });
  }

  @Override
  public List<String> problems() {
    var status = log.status();
    if (status.members().stream().noneMatch(member -> member.node().equals(status.self()))) {
      return List.of("not a member of the Raft group");
    }
    return status.leader() == null
        ? List.of("no leader is known")
        : master
            .rollbackWitness()
            .map(ClusterProblemFactory::rollbackDetected)
            .map(Problem::message)
            .stream()
            .toList();
  }

  @Override
  public void collectMetrics(NodeMetricsBuilder metrics) {
    var status = log.status();
    var stats = master.metrics();
    metrics.gauge("raft_term", "The current Raft term.", status.term());
    metrics.gauge(
        "raft_is_leader", "1 if this master is the leader.", log.leaderTerm() > 0 ? 1 : 0);
    metrics.gauge(
        "raft_applied_index", "Index of the last Raft log entry applied.", status.appliedIndex());
    metrics.gauge(
        "raft_silent_members", "Masters that the leader cannot reach.", status.silent().size());
    metrics.gauge(
        "metadata_count", "Total number of volumes, snapshots and extents.", stats.metadataCount());
    metrics.gauge(
        "file_metadata_ratio",
        "Fraction of the metadata memory limit in use; new files are rejected when it reaches 1.",
        stats.fileMemoryRatio());
    var usage = disk.usage();
    metrics.gauge("file_metadata_bytes", "Size of the file metadata on disk.", usage.sizeBytes());
    metrics.gauge(
        "metadata_disk_free_bytes", "Free space on the metadata disk.", usage.freeBytes());
    metrics.gauge(
        "metadata_disk_reserve_bytes",
        "Free space below which the leader rejects new files.",
        usage.reserveBytes());
    metrics.counter("api_requests", "Requests handled.", stats.requests());
    metrics.gauge("api_latency_ms", "Recent mean request latency.", stats.apiLatencyMillis());
    metrics.gauge(
        "heartbeat_failure_ratio",
        "Recent fraction of expected heartbeats that did not reach the leader.",
        stats.heartbeatFailureRatio());
    if (log.leaderTerm() > 0) {
      collectClusterMetrics(metrics);
    }
  }

  /// Only the leader exports these, so that stale values neither raise alerts nor count twice.
  private void collectClusterMetrics(NodeMetricsBuilder metrics) {
    var state = machine.state();
    metrics.gauge("degraded_extents", "Under-replicated extents.", state.degradedExtents());
    metrics.gauge(
        "unavailable_extents",
        "Extents with no available replica.",
        master.isServing() ? state.unavailableExtents() : state.extentCount());
    var space = state.space();
    metrics.gauge("capacity_bytes", "Total capacity of all healthy disks.", space.validBytes());
    metrics.gauge("allocated_bytes", "Capacity allocated to volumes.", space.allocatedBytes());
    metrics.gauge(
        "reserve_bytes", "Raw space that is kept as headroom for repair.", space.reserveBytes());
    var bytes = new TreeMap<String, Double>();
    var ratios = new TreeMap<String, Double>();
    for (var volume : master.volumesInPerformanceTier()) {
      var share = Objects.requireNonNull(volume.tier());
      bytes.put(volume.uuid(), (double) share.performanceBytes());
      ratios.put(volume.uuid(), share.ratio());
    }
    metrics.gauges(
        "volume_tier_bytes",
        "Data of a volume in the performance tier, over all replicas.",
        "uuid",
        bytes);
    metrics.gauges(
        "volume_tier_ratio",
        "Fraction of a volume's data that is in the performance tier.",
        "uuid",
        ratios);
  }
}
