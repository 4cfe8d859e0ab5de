package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.Replica;
import io.lumeo.cluster.protocol.Timings;
import io.lumeo.testing.ScriptedNetwork;
import io.lumeo.testing.SimulatedClock;
import io.lumeo.testing.SimulatedLoop;
import java.util.List;
import java.util.Random;

/// The dependencies of a gateway on `host-a`; the test plays the master and the datanodes.
final class GatewayFixture {
  static final List<Replica> REPLICAS =
      List.of(new Replica("a", "a", "host-a", false), new Replica("b", "b", "host-b", false));

  final SimulatedClock clock = new SimulatedClock();
  final SimulatedLoop loop = new SimulatedLoop(clock, new Random(1));
  final ScriptedNetwork network = new ScriptedNetwork();
  final Surroundings context =
      new Surroundings(
          loop,
          network,
          new MasterClient(loop, network, List.of("master")),
          new Datanodes(loop, "host-a", Geometry.STANDARD, Timings.STANDARD),
          new Stragglers(Timings.STANDARD),
          Geometry.STANDARD,
          Timings.STANDARD);
}
