package io.lumeo.benchmarks.scale;

import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.network.CertificateAuthority;
import io.lumeo.cluster.network.CertificateRenewer;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.network.TlsRpcServer;
import io.lumeo.cluster.network.TlsRpcTransport;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.status.DatanodeStats;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;

/// A datanode without disks. It has its own certificate and TLS connections, sends the periodic
/// requests of a real datanode, and reports the replicas that the masters expect.
final class SimulatedDatanode implements RpcHandler, AutoCloseable {
  private static final Duration PERIOD = ClusterTimeouts.STANDARD.heartbeat();

  private final int number;
  private final EventLoop loop;
  private final NodeCredentials credentials;
  private final TlsRpcTransport network;
  private final TlsRpcServer server;
  private final LongAdder heartbeats;
  private final CompletableFuture<Ack> contacted = new CompletableFuture<>();
  private volatile List<DatanodeRequest.ReplicaReport> replicas = List.of();
  private volatile boolean written;
  private long version = 1;
  private long marker;

  /// Starts to listen.
  ///
  /// @param heartbeats counts the acknowledged heartbeats
  SimulatedDatanode(int number, EventLoop loop, NodeConfiguration master, LongAdder heartbeats)
      throws IOException {
    this.number = number;
    this.loop = loop;
    this.heartbeats = heartbeats;
    var peer = new PeerIdentity(PeerIdentity.Role.DATANODE, "datanode-" + number);
    credentials =
        CertificateAuthority.load(master.certificates())
            .enroll(peer, master.dataDirectory().resolveSibling(peer.id()));
    network = new TlsRpcTransport(loop, credentials);
    server =
        TlsRpcServer.listen(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            loop,
            credentials,
            this,
            _ -> {});
  }

  DatanodeStatus status() {
    return SyntheticMetadata.datanode(number, "127.0.0.1:" + server.port(), version);
  }

  /// Takes a replica of each extent that the state assigns to this datanode.
  void loadReplicas(ClusterState state) {
    replicas =
        state.extentsOn(status().node(), 0, Integer.MAX_VALUE).stream()
            .map(it ->
                new DatanodeRequest.ReplicaReport(
                    it.pid(), ReplicaState.COMPLETE, it.generation(), 0, true, 0, 1, 0, 1))
            .toList();
  }

  /// Starts the heartbeats and the polls for revoked certificates. Completes when the master has
  /// connected to this datanode.
  CompletableFuture<Ack> start(String master) {
    CertificateRenewer.start(loop, network, credentials, List.of(master));
    loop.execute(() -> sendHeartbeat(master));
    return contacted;
  }

  /// From now on, each heartbeat announces a changed replica.
  void startWrites() {
    written = true;
  }

  @Override
  public CompletableFuture<? extends Record> handle(PeerIdentity from, ClusterRequest<?> request) {
    contacted.complete(Ack.OK);
    return switch (request) {
      case DatanodeRequest.Ping _ -> CompletableFuture.completedFuture(Ack.OK);
      case DatanodeRequest.ListReplicas list -> CompletableFuture.completedFuture(list(list));
      case DatanodeRequest.CheckHistory check -> {
        marker = Math.max(marker, check.marker());
        yield CompletableFuture.completedFuture(
            new DatanodeRequest.HistoryReply(status().incarnation(), marker, 0));
      }
      default -> ClusterException.failure(ClusterException.Code.BUSY, "not simulated: " + request);
    };
  }

  @Override
  public void close() throws IOException {
    network.close();
    server.close();
  }

  private void sendHeartbeat(String master) {
    loop.schedule(PERIOD, () -> sendHeartbeat(master));
    version += written ? 1 : 0;
    var status = status();
    var stats = new DatanodeStats(status.node(), false, "disk-1", 100, 10, 10, 100);
    loop.onComplete(
        network.call(master, new MasterRequest.Heartbeat(status, stats), PERIOD.multipliedBy(2)),
        _ -> heartbeats.increment(),
        _ -> {}); // the result shows a lower rate
  }

  /// Only the first replica ever changes.
  private DatanodeRequest.ReplicaReportPage list(DatanodeRequest.ListReplicas request) {
    int changed =
        request.sinceVersion() == 0 ? replicas.size() : request.sinceVersion() < version ? 1 : 0;
    var page =
        replicas.stream()
            .limit(changed)
            .filter(replica -> replica.pid() > request.afterPid())
            .limit(request.limit());
    return new DatanodeRequest.ReplicaReportPage(status(), page.toList());
  }
}
