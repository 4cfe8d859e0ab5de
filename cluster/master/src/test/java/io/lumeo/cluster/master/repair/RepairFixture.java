package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.master.lease.ExtentOpenBarrier;
import io.lumeo.cluster.master.lease.ExtentOpener;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.replica.ExtentCloser;
import io.lumeo.cluster.master.replica.ReplicaFencer;
import io.lumeo.cluster.master.replica.ResyncCoordinator;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.VolumeLease;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Repair without a leader or a lease manager, for one closed extent on `a`, `b` and `c`. Datanode
/// `d` is empty.
final class RepairFixture implements ExtentCloser {
  final MasterFixture master = new MasterFixture();
  final LeaderTermContext term = master.term;
  final FailureDetector detector = new FailureDetector(term);
  final ResyncCoordinator resyncs = new ResyncCoordinator(term);
  final ReplicaRepairer repairer = new ReplicaRepairer(term, detector, this, resyncs);
  final long pid = writeExtent();

  /// Whether a writer prevents the extent from being closed.
  boolean busy;

  private final List<String> running = new ArrayList<>(List.of("a", "b", "c", "d"));

  RepairFixture() {
    master.addDatanode("d");
    term.schedulePeriodic(
        term.timings().heartbeat(),
        () -> running.forEach(node -> detector.onHeartbeat(MasterFixture.status(node, 1), null)));
  }

  @Override
  public <T> CompletableFuture<T> withExtentClosed(
      long closedPid, Function<ExtentMetadata, CompletableFuture<T>> action) {
    return busy
        ? ClusterException.failure(ClusterException.Code.BUSY, "the extent is open")
        : action.apply(extent());
  }

  ExtentMetadata extent() {
    return term.state().extent(pid).orElseThrow();
  }

  void stop(String... nodes) {
    for (var node : nodes) {
      running.remove(node);
      master.network.cut("m", node);
      running.forEach(peer -> master.network.cut(peer, node));
    }
    settle();
  }

  /// Lets every timeout and backoff expire.
  void settle() {
    master.passMillis(60_000);
  }

  private long writeExtent() {
    long epoch =
        master
            .await(term.propose(new ClusterMetadataCommand.GrantLease("v", "g", "g", 1, 1)))
            .commandIndex();
    var opener =
        new ExtentOpener(
            term, new ExtentOpenBarrier(term), new ReplicaFencer(term, detector), _ -> {});
    var slot =
        master.await(
            opener.open(new MasterRequest.OpenSlot(new VolumeLease("v", epoch), 0, 0, List.of())));
    master.await(
        term.commit(
            new ClusterMetadataCommand.CloseExtents(
                "v", epoch, List.of(slot.pid()), List.of(slot.generation()))));
    return slot.pid();
  }
}
