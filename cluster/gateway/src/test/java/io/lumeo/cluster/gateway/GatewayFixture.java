package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.testing.ScriptedNetwork;
import io.lumeo.testing.SimulatedClock;
import io.lumeo.testing.SimulatedEventLoop;
import java.util.List;
import java.util.Random;

/// The dependencies of a gateway on `host-a`; the test plays the master and the datanodes.
final class GatewayFixture {
  static final List<ReplicaLocation> REPLICAS =
      List.of(
          new ReplicaLocation("a", "a", "host-a", false),
          new ReplicaLocation("b", "b", "host-b", false));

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
}
