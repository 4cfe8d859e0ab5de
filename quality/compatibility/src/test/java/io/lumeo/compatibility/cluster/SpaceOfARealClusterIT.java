package io.lumeo.compatibility.cluster;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.SpaceAccountingExample;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the space accounting example with Raft, TLS, on-disk stores and NBD writes.
@Tag("metadata")
@Tag("master")
@Tag("datanode")
@Tag("store")
class SpaceOfARealClusterIT {
  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  @Test
  void theReplayProfileGivesTheEightRows() throws IOException {
    try (var cluster = new Real(directory)) {
      new SpaceAccountingExample(cluster).inTheReplayProfile();
    }
  }

  @Nightly
  @Test
  void strictProfileFreesOnlyAcknowledgedSpaceAndChargesClonesImmediately() throws IOException {
    try (var cluster = new Real(directory)) {
      new SpaceAccountingExample(cluster).inTheStrictProfile();
    }
  }

  private static final class Real implements SpaceAccountingExample.Cluster, Closeable {
    private final Map<String, DatanodeRequest.SetProvisioning> withheld = new ConcurrentHashMap<>();
    private final Map<String, Consumer<DatanodeRequest.SetProvisioning>> deliveries =
        new ConcurrentHashMap<>();
    private final ServedCluster cluster;

    Real(Path directory) throws IOException {
      cluster = ServedCluster.in(directory, 1, 2, this::withholding);
      var nodes = cluster.nodes();
      nodes.stop("master-1");
      nodes.start(
          RecordCopy.of(nodes.layout().node("master-1"))
              .set(NodeConfiguration::timings)
              .to(SpaceAccountingExample.TIMINGS)
              .build());
      nodes.awaitReady();
    }

    private RpcHandler withholding(String node, EventLoop loop, RpcHandler service) {
      var late = new PeerIdentity(PeerIdentity.Role.MASTER, "late");
      deliveries.put(
          node,
          command ->
              CompletableFuture.completedFuture(command)
                  .thenComposeAsync(it -> service.handle(late, it), loop)
                  .join());
      return (from, request) -> {
        if (request instanceof DatanodeRequest.SetProvisioning provision) {
          withheld.merge(
              node,
              provision,
              (old, next) -> next.commandIndex() < old.commandIndex() ? old : next);
          return ClusterException.<Ack>failure(ClusterException.Code.BUSY, "withheld by the test");
        }
        return service.handle(from, request);
      };
    }

    @Override
    public <R extends Record> R call(ClusterAdminRequest<R> request) throws IOException {
      return cluster.call(request);
    }

    /// On a busy machine a gateway may skip a slow replica until it is repaired.
    @Override
    public void write(String volume, List<Long> offsets, int value) throws IOException {
      var block = MemorySegment.ofArray(new byte[cluster.blockBytes()]).fill((byte) value);
      try (var device = cluster.connect(volume)) {
        for (long offset : offsets) {
          device.write(offset, block);
        }
        device.flush();
      }
      var question = new ClusterAdminRequest.GetVolumes(List.of(volume));
      await().until(() -> call(question).volumes().getFirst().gateway() == null);
      cluster.awaitWhole();
    }

    @Override
    public Map<String, DatanodeRequest.SetProvisioning> withheld() {
      return withheld;
    }

    @Override
    public void deliver(String datanode, DatanodeRequest.SetProvisioning command) {
      requireNonNull(deliveries.get(datanode)).accept(command);
    }

    @Override
    public void eventually(SpaceAccountingExample.Check check) {
      await().untilAsserted(check::run);
    }

    @Override
    public void close() throws IOException {
      cluster.close();
    }
  }
}
