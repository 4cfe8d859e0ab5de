package io.lumeo.cluster.node;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.testing.SimulatedClock;
import io.lumeo.testing.SimulatedEventLoop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskRollbackGuardTest {
  private static final String NEW_MASTER = "new:1";

  private final SimulatedClock clock = new SimulatedClock();
  private final SimulatedEventLoop loop = new SimulatedEventLoop(clock, new Random(1));

  @Test
  void reportsMissingMastersUntilAHeartbeatListsNewOnes(@TempDir Path directory)
      throws IOException {
    var file = directory.resolve("d.yaml");
    Files.writeString(
        file, "node_id: d\naddress: 127.0.0.1\ndata_dir: data\nmaster_address: old:1\n");
    var node = NodeConfiguration.read(file, PeerIdentity.Role.DATANODE);
    var network = new HeartbeatMonitor(loop, new ReplacedMasters(), node.timings());
    var check =
        new DiskRollbackGuard(
            node, loop, network, Map.of(), (_, _) -> completedFuture(Ack.OK), loop::fatal);

    check.check();
    clock.advance(Duration.ofSeconds(10));
    assertThat(check.problems()).isEmpty();
    clock.advance(Duration.ofSeconds(30));
    assertThat(check.problems()).singleElement().asString().contains("old:1 is gone");

    var status = new DatanodeStatus("d", "d:1", "h", "z", 1, 1, 0, List.of(), null);
    var _ = network.call(NEW_MASTER, new MasterRequest.Heartbeat(status), Duration.ofSeconds(1));
    clock.advance(Duration.ofSeconds(10));
    assertThat(check.problems()).isEmpty();
  }

  private static final class ReplacedMasters implements RpcTransport {
    @Override
    @SuppressWarnings("unchecked") // each gets the answer of its kind
    public <R extends Record> CompletableFuture<R> call(
        String address, ClusterRequest<R> request, Duration timeout) {
      if (!address.equals(NEW_MASTER)) {
        return ClusterException.failure(Code.UNREACHABLE, address + " is gone");
      }
      Record answer =
          request instanceof MasterRequest.Heartbeat
              ? new MasterRequest.HeartbeatReply(List.of(NEW_MASTER))
              : new ClusterFileRequest.PropertyValue("");
      return completedFuture((R) answer);
    }
  }
}
