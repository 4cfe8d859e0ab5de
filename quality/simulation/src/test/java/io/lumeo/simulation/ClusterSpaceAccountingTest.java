package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.seconds;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SpaceAccountingExample;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// The worked example of space, asked of simulated masters and datanodes.
class ClusterSpaceAccountingTest {
  private final SpaceAccountingExample example = new SpaceAccountingExample(new Simulated());

  @Test
  void theReplayProfileGivesTheEightRows() throws IOException {
    example.inTheReplayProfile();
  }

  @Test
  void strictProfileFreesOnlyAcknowledgedSpaceAndChargesClonesImmediately() throws IOException {
    example.inTheStrictProfile();
  }

  private static final class Simulated implements SpaceAccountingExample.Cluster {
    private final SimulatedCluster cluster =
        new SimulatedCluster(
            new Random(1),
            new Shape(ExtentGeometry.STANDARD, 3, 2, 1, 1, 100L << 30),
            SpaceAccountingExample.TIMINGS);
    private final Map<String, DatanodeRequest.SetProvisioning> withheld = new TreeMap<>();

    Simulated() {
      cluster.intercept((from, to, request, service) -> {
        if (request instanceof DatanodeRequest.SetProvisioning provision) {
          withheld.put(to, provision);
          return new CompletableFuture<Ack>();
        }
        return service.handle(from, request);
      });
    }

    @Override
    public <R extends Record> R call(ClusterAdminRequest<R> request) throws IOException {
      return cluster.call(request);
    }

    @Override
    public void write(String name, List<Long> offsets, int value) throws IOException {
      var volume = cluster.attach("gateway-1", name);
      for (long offset : offsets) {
        cluster.write(volume, offset, ExtentGeometry.STANDARD.blockBytes(), value);
      }
      cluster.await(volume.flush());
    }

    @Override
    public Map<String, DatanodeRequest.SetProvisioning> withheld() {
      return withheld;
    }

    @Override
    public void deliver(String datanode, DatanodeRequest.SetProvisioning command)
        throws IOException {
      cluster.await(
          cluster
              .datanode(datanode)
              .handle(new PeerIdentity(PeerIdentity.Role.MASTER, "late"), command));
    }

    @Override
    public void eventually(SpaceAccountingExample.Check check) throws IOException {
      cluster.run(seconds(7));
      check.run();
    }
  }
}
