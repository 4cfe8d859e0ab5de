package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest.InspectReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.ListReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReport;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReportPage;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Sends heartbeats to the masters and serves their requests for replica reports.
final class DatanodeHeartbeatSender {
  private static final System.Logger LOG =
      System.getLogger(DatanodeHeartbeatSender.class.getName());

  private final EventLoop loop;
  private final Datanode.Settings settings;
  private final MasterClient masters;
  private final ReplicaTable table;
  private final DiskSelector placement;
  private final List<DatanodeStatus.DiskStatus> unopened;
  private final ReplicaBlockCounter counts;
  private final ThickSpaceReserver reservations;
  private long incarnation;
  private long sentHeartbeats;
  private long latestAcknowledged;
  private long heartbeats;
  private long failedHeartbeats;
  private boolean connected;
  private boolean warned;
  private long lastReplyNanos;

  DatanodeHeartbeatSender(
      EventLoop loop,
      RpcTransport network,
      Datanode.Settings settings,
      ReplicaTable table,
      DiskSelector placement,
      ReplicaBlockCounter counts,
      ThickSpaceReserver reservations,
      List<DatanodeStatus.DiskStatus> unopened) {
    this.loop = loop;
    this.settings = settings;
    this.masters = new MasterClient(loop, network, settings.masters());
    this.table = table;
    this.placement = placement;
    this.unopened = List.copyOf(unopened);
    this.counts = counts;
    this.reservations = reservations;
    this.lastReplyNanos = loop.nanos();
  }

  /// Called once, at the start.
  void newIncarnation() {
    incarnation = 1 + loop.random().nextLong(1L << 52);
  }

  DatanodeStatus status() {
    long thinBlocks = table.disks().stream().mapToLong(disk -> table.usage(disk).thinBlocks).sum();
    return new DatanodeStatus(
        settings.node(),
        settings.address(),
        settings.host(),
        settings.zone(),
        incarnation,
        table.version(),
        thinBlocks * settings.geometry().blockBytes(),
        Stream.concat(table.disks().stream().map(AsyncDisk::status), unopened.stream()).toList(),
        placement.tier());
  }

  /// Waits neither for a disk nor for the last heartbeat: a busy datanode must not seem dead.
  void sendHeartbeat() {
    counts.catchUp();
    var period = settings.timings().heartbeat();
    long number = ++sentHeartbeats;
    loop.onComplete(
        masters.call(new MasterRequest.Heartbeat(status()), period.multipliedBy(2), period),
        members -> onHeartbeatReply(number, members),
        this::onHeartbeatFailure);
  }

  long heartbeats() {
    return heartbeats;
  }

  long failedHeartbeats() {
    return failedHeartbeats;
  }

  CompletableFuture<ReplicaReportPage> list(ListReplicas request) {
    long since = request.sinceVersion();
    return ClusterFutures.then(
        counts.refresh(),
        _ -> {
          if (request.incarnation() != incarnation
              || since > table.version() // this process was resumed from a memory snapshot
              || (since != 0 && since < table.expiredVersion())) {
            throw new ClusterException(
                Code.STALE,
                ("datanode %s has no record of replica changes since version %d; request a"
                        + " list of all its replicas instead")
                    .formatted(settings.node(), since));
          }
          var page =
              table.after(request.afterPid()).stream()
                  .filter(
                      replica -> since == 0 ? replica.isPresent() : replica.reportVersion > since)
                  .limit(Math.max(0, request.limit()));
          return completedFuture(
              new ReplicaReportPage(status(), page.map(LocalReplica::report).toList()));
        });
  }

  CompletableFuture<ReplicaReportPage> inspect(InspectReplicas request) {
    return counts
        .refresh()
        .thenApply(_ ->
            new ReplicaReportPage(status(), request.pids().stream().map(this::report).toList()));
  }

  private ReplicaReport report(long pid) {
    var replica = table.find(pid);
    return (replica == null ? new LocalReplica(loop, pid) : replica).report();
  }

  private void onHeartbeatReply(long number, MasterRequest.HeartbeatReply members) {
    var reservedBytes = members.reservedBytes();
    if (reservedBytes != null && number > latestAcknowledged) {
      latestAcknowledged = number;
      reservations.setReservedBytes(reservedBytes);
    }
    heartbeats++;
    masters.updateAddresses(members.masters());
    if (!connected) {
      LOG.log(Level.INFO, "the leader acknowledged the heartbeat of datanode " + settings.node());
    }
    connected = true;
    warned = false;
    lastReplyNanos = loop.nanos();
  }

  private void onHeartbeatFailure(ClusterException cause) {
    heartbeats++;
    failedHeartbeats++;
    if (!warned && loop.nanos() - lastReplyNanos > settings.timings().suspect().toNanos()) {
      connected = false;
      warned = true;
      LOG.log(
          Level.WARNING,
          "the heartbeat of datanode %s reached no leader: %s; check the masters at %s"
              .formatted(
                  settings.node(), cause.getMessage(), String.join(", ", masters.addresses())));
    }
  }
}
