package io.lumeo.compatibility.cluster;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.Service;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.testing.InMemory;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.SpaceExample;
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

/// The worked example of space, with Raft, TLS and stores on disk, and written over NBD.
@Tag("metadata")
@Tag("master")
@Tag("datanode")
@Tag("store")
class SpaceOfARealClusterIT {
  @TempDir(factory = InMemory.class)
  Path directory;

  @Test
  void theReplayProfileGivesTheEightRows() throws IOException {
    try (var cluster = new Real(directory)) {
      new SpaceExample(cluster).inTheReplayProfile();
    }
  }

  @Nightly
  @Test
  void theStrictProfileFreesOnlyWhatIsAcknowledgedAndChargesACloneAtOnce() throws IOException {
    try (var cluster = new Real(directory)) {
      new SpaceExample(cluster).inTheStrictProfile();
    }
  }

  private static final class Real implements SpaceExample.Cluster, Closeable {
    private final Map<String, DatanodeRequest.Provision> withheld = new ConcurrentHashMap<>();
    private final Map<String, Consumer<DatanodeRequest.Provision>> deliveries =
        new ConcurrentHashMap<>();
    private final ServedCluster cluster;

    Real(Path directory) throws IOException {
      cluster = ServedCluster.in(directory, 1, 2, this::withholding);
      var nodes = cluster.nodes();
      nodes.stop("master-1");
      nodes.start(JsonRecordMapper.with(nodes.layout().node("master-1"), "timings", SpaceExample.TIMINGS));
      nodes.awaitReady();
    }

    private Service withholding(String node, EventLoop loop, Service service) {
      var late = new Peer(Peer.Role.MASTER, "late");
      deliveries.put(
          node,
          command ->
              CompletableFuture.completedFuture(command)
                  .thenComposeAsync(it -> service.handle(late, it), loop)
                  .join());
      return (from, request) -> {
        if (request instanceof DatanodeRequest.Provision provision) {
          withheld.merge(
              node, provision, (old, next) -> next.decision() < old.decision() ? old : next);
          return ClusterException.<Done>failure(ClusterException.Code.BUSY, "withheld by the test");
        }
        return service.handle(from, request);
      };
    }

    @Override
    public <R extends Record> R call(AdminRequest<R> request) throws IOException {
      return cluster.call(request);
    }

    /// On a busy machine a gateway may leave out a replica that is slow, until it is repaired.
    @Override
    public void write(String volume, List<Long> offsets, int value) throws IOException {
      var block = MemorySegment.ofArray(new byte[cluster.blockBytes()]).fill((byte) value);
      try (var device = cluster.connect(volume)) {
        for (long offset : offsets) {
          device.write(offset, block);
        }
        device.flush();
      }
      var question = new AdminRequest.GetVolumes(List.of(volume));
      await().until(() -> call(question).volumes().getFirst().gateway() == null);
      cluster.awaitWhole();
    }

    @Override
    public Map<String, DatanodeRequest.Provision> withheld() {
      return withheld;
    }

    @Override
    public void deliver(String datanode, DatanodeRequest.Provision command) {
      requireNonNull(deliveries.get(datanode)).accept(command);
    }

    @Override
    public void eventually(SpaceExample.Check check) {
      await().untilAsserted(check::run);
    }

    @Override
    public void close() throws IOException {
      cluster.close();
    }
  }
}
