package io.lumeo.cluster.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.VolumeLease;
import io.lumeo.testing.ScriptedNetwork;
import io.lumeo.testing.SimulatedClock;
import io.lumeo.testing.SimulatedEventLoop;
import java.util.List;
import java.util.Map;
import java.util.Random;

/// The dependencies of a gateway on `host-a`; the test plays the master and the datanodes.
final class GatewayFixture {
  static final List<ReplicaLocation> REPLICAS =
      List.of(
          new ReplicaLocation("a", "a", "host-a", false),
          new ReplicaLocation("b", "b", "host-b", false));

  private static final MasterRequest.VolumeAttachment GRANT =
      new MasterRequest.VolumeAttachment(
          new VolumeLease("v", 1), "v", 4096, false, false, 0L, null, null, List.of(), null);

  final SimulatedClock clock = new SimulatedClock();
  final SimulatedEventLoop loop = new SimulatedEventLoop(clock, new Random(1));
  final ScriptedNetwork network = new ScriptedNetwork();
  final GatewayContext context =
      new GatewayContext(
          loop,
          network,
          new MasterClient(loop, network, List.of("master")),
          new DatanodeTracker(loop, "host-a", ExtentGeometry.STANDARD, ClusterTimeouts.STANDARD),
          new SlowDatanodeDetector(ClusterTimeouts.STANDARD),
          new SaturationDetector(ClusterTimeouts.STANDARD),
          ExtentGeometry.STANDARD,
          ClusterTimeouts.STANDARD);

  /// Returns the writer of a volume with one extent, which was never written.
  ExtentWriter writer() {
    var lease = lease();
    return new ExtentWriter(context, lease, table(lease, 0), 0);
  }

  /// Returns the reader of a volume with one extent, which is closed.
  VolumeReader reader() {
    var lease = lease();
    lease.onRenewed(loop.nanos(), GRANT);
    return new VolumeReader(context, lease, table(lease, 1), Map.of());
  }

  private GatewayLease lease() {
    return new GatewayLease(
        context,
        GRANT,
        _ -> {
          throw new AssertionError("the lease does not expire");
        });
  }

  private VolumeExtentMapCache table(GatewayLease lease, long generation) {
    var table = new VolumeExtentMapCache(context, lease);
    var loaded = table.load(4096);
    network
        .next()
        .answer(
            new MasterRequest.SlotPage(
                List.of(new ExtentMapEntry(0, 1, generation, false, REPLICAS))));
    assertThat(loaded).isCompleted();
    return table;
  }
}
