package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest.Inspect;
import io.lumeo.cluster.protocol.DatanodeRequest.ListReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReport;
import io.lumeo.cluster.protocol.DatanodeRequest.Reports;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.Network;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Sends heartbeats to the masters and serves their requests for replica reports.
final class Reporter {
  private static final System.Logger LOG = System.getLogger(Reporter.class.getName());

  private final EventLoop loop;
  private final Datanode.Settings settings;
  private final MasterClient masters;
  private final ReplicaTable table;
  private final Placement placement;
  private final List<DatanodeStatus.Disk> unopened;
  private final BlockCounts counts;
  private final Reservations reservations;
  private long incarnation;
  private long sentHeartbeats;
  private long newestAnswered;
  private long heartbeats;
  private long failedHeartbeats;
  private boolean heard;
  private boolean warned;
  private long heardNanos;

  Reporter(
      EventLoop loop,
      Network network,
      Datanode.Settings settings,
      ReplicaTable table,
      Placement placement,
      BlockCounts counts,
      Reservations reservations,
      List<DatanodeStatus.Disk> unopened) {
    this.loop = loop;
    this.settings = settings;
    this.masters = new MasterClient(loop, network, settings.masters());
    this.table = table;
    this.placement = placement;
    this.unopened = List.copyOf(unopened);
    this.counts = counts;
    this.reservations = reservations;
    this.heardNanos = loop.nanos();
  }

  /// Called once, at the start.
  void reincarnate() {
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
        Stream.concat(table.disks().stream().map(ActiveDisk::status), unopened.stream()).toList(),
        placement.tier());
  }

  /// Waits neither for a disk nor for the last heartbeat: a busy datanode must not seem dead.
  void beat() {
    counts.catchUp();
    var period = settings.timings().heartbeat();
    long number = ++sentHeartbeats;
    loop.when(
        masters.call(new MasterRequest.Heartbeat(status()), period.multipliedBy(2), period),
        members -> answered(number, members),
        this::unanswered);
  }

  long heartbeats() {
    return heartbeats;
  }

  long failedHeartbeats() {
    return failedHeartbeats;
  }

  CompletableFuture<Reports> list(ListReplicas asked) {
    long since = asked.sinceVersion();
    return Steps.then(
        counts.refresh(),
        _ -> {
          if (asked.incarnation() != incarnation
              || (since != 0 && since < table.forgottenVersion())) {
            throw new ClusterException(
                Code.STALE,
                "datanode %s has no record of changes since version %d; list all its replicas"
                    .formatted(settings.node(), since));
          }
          var page =
              table.after(asked.afterPid()).stream()
                  .filter(
                      replica -> since == 0 ? replica.isPresent() : replica.reportVersion > since)
                  .limit(Math.max(0, asked.limit()));
          return completedFuture(new Reports(status(), page.map(LocalReplica::report).toList()));
        });
  }

  CompletableFuture<Reports> inspect(Inspect asked) {
    return counts
        .refresh()
        .thenApply(_ -> new Reports(status(), asked.pids().stream().map(this::report).toList()));
  }

  private ReplicaReport report(long pid) {
    var replica = table.find(pid);
    return (replica == null ? new LocalReplica(loop, pid) : replica).report();
  }

  private void answered(long number, MasterRequest.Members members) {
    var reservedBytes = members.reservedBytes();
    if (reservedBytes != null && number > newestAnswered) {
      newestAnswered = number;
      reservations.told(reservedBytes);
    }
    heartbeats++;
    masters.update(members.masters());
    if (!heard) {
      LOG.log(Level.INFO, "the leader acknowledged the heartbeat of datanode " + settings.node());
    }
    heard = true;
    warned = false;
    heardNanos = loop.nanos();
  }

  private void unanswered(ClusterException why) {
    heartbeats++;
    failedHeartbeats++;
    if (!warned && loop.nanos() - heardNanos > settings.timings().suspect().toNanos()) {
      heard = false;
      warned = true;
      LOG.log(
          Level.WARNING,
          "the heartbeat of datanode %s reached no leader: %s; check the masters at %s"
              .formatted(
                  settings.node(), why.getMessage(), String.join(", ", masters.addresses())));
    }
  }
}
