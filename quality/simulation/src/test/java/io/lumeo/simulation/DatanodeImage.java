package io.lumeo.simulation;

import io.lumeo.cluster.datanode.Datanode;
import io.lumeo.cluster.datanode.MemoryExtentStore;
import io.lumeo.cluster.datanode.MemoryMarkerStore;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.testing.SimulatedEventLoop;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/// An image of a datanode's disk and memory. A running process cannot be copied, so a twin receives
/// the same requests until the image is taken. Create it while the datanode is still empty.
final class DatanodeImage {
  private final SimulatedCluster cluster;
  private final Random random;
  private final String node;
  private final SimulatedEventLoop loop;
  private final MemoryExtentStore store;
  private final List<Datanode.Disk> disks;
  private final Datanode twin;
  private final CompletableFuture<Ack> taken = new CompletableFuture<>();
  private boolean resumed;

  DatanodeImage(SimulatedCluster cluster, Random random, String node) {
    this.cluster = cluster;
    this.random = random;
    this.node = node;
    loop = new SimulatedEventLoop(cluster.clock, random);
    store = new MemoryExtentStore(cluster.shape.geometry(), cluster.shape.diskBytes());
    disks = List.of(new Datanode.Disk("disk-1", false, store));
    twin = new Datanode(loop, transport(), cluster.settings(node), new MemoryMarkerStore(), disks);
    twin.start();
    cluster.intercept((from, to, request, service) -> {
      var reply = service.handle(from, request);
      return to.equals(node) && !taken.isDone()
          ? mirror(from, request).thenCompose(_ -> reply.thenApply(Record.class::cast))
          : reply;
    });
  }

  void take() {
    taken.complete(Ack.OK);
    loop.pause();
  }

  /// Replaces the datanode with a new process on the image of its disk.
  void boot() {
    cluster.kill(node);
    loop.kill();
    store.crash(random);
    cluster.setDisks(node, disks);
    cluster.start(node);
  }

  /// Replaces the datanode with the process in the image, which still has its sessions.
  void resume() {
    cluster.kill(node);
    cluster.setDisks(node, disks);
    resumed = true;
    cluster.network.listen(node, loop, twin);
    loop.resume();
  }

  /// The reply waits for the twin, which would otherwise get the next request too early.
  private CompletableFuture<Ack> mirror(PeerIdentity from, ClusterRequest<?> request) {
    var handled = new CompletableFuture<Ack>();
    loop.execute(() ->
        loop.onComplete(
            twin.handle(from, request),
            _ -> handled.complete(Ack.OK),
            _ -> handled.complete(Ack.OK)));
    return handled.applyToEither(taken, done -> done);
  }

  /// The masters do not hear from the twin until it is resumed.
  private RpcTransport transport() {
    var peers =
        cluster.network.from(node, new PeerIdentity(PeerIdentity.Role.DATANODE, node), loop);
    return new RpcTransport() {
      @Override
      public <R extends Record> CompletableFuture<R> call(
          String address, ClusterRequest<R> request, Duration timeout) {
        return request instanceof MasterRequest<?> && !resumed
            ? ClusterException.failure(ClusterException.Code.UNREACHABLE, "it is only an image")
            : peers.call(address, request, timeout);
      }
    };
  }
}
