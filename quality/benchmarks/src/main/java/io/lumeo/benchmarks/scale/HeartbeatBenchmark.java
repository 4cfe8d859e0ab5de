package io.lumeo.benchmarks.scale;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.cluster.network.SerialEventLoop;
import io.lumeo.cluster.network.TlsRpcTransport;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.RpcTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/// Measures a leader's CPU usage with [SimulatedDatanode]s, first idle and then while every tenth
/// datanode is written. There is one gateway for every ten datanodes.
final class HeartbeatBenchmark {
  private static final int GROUP = 10;
  private static final int EXTENTS_PER_DATANODE = 100;
  private static final Duration PERIOD = ClusterTimeouts.STANDARD.heartbeat();

  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration WARM_UP = Duration.ofSeconds(20);
  private static final Duration MEASUREMENT = Duration.ofSeconds(10);

  private final MasterProcess master;
  private final EventLoop loop;
  private final List<SimulatedDatanode> datanodes = new ArrayList<>();
  private final LongAdder heartbeats = new LongAdder();

  private HeartbeatBenchmark(MasterProcess master, EventLoop loop) {
    this.master = master;
    this.loop = loop;
  }

  /// Starts the master, measures it and closes it.
  static List<BenchmarkResult> run(MasterProcess master, int datanodeCount)
      throws IOException, InterruptedException {
    var loop = new SerialEventLoop("datanodes", MasterProcess::abort);
    var benchmark = new HeartbeatBenchmark(master, loop);
    try (master;
        var network = new TlsRpcTransport(loop, master.admin().credentials());
        loop) {
      benchmark.start(datanodeCount, network);
      var idle = benchmark.measure("idle");
      benchmark.datanodes.subList(0, datanodeCount / GROUP).forEach(SimulatedDatanode::startWrites);
      return List.of(idle, benchmark.measure("a tenth written"));
    } finally {
      for (var datanode : benchmark.datanodes) {
        datanode.close();
      }
    }
  }

  /// The datanodes return from maintenance in groups. A thousand concurrent TLS handshakes would
  /// time out on a small machine.
  private void start(int datanodeCount, RpcTransport network)
      throws IOException, InterruptedException {
    var metadata = new SyntheticMetadata();
    for (int number = 1; number <= datanodeCount; number++) {
      datanodes.add(new SimulatedDatanode(number, loop, master.node(), heartbeats));
      metadata.addDatanode(datanodes.getLast().status());
    }
    var state =
        metadata.addWrittenExtents(EXTENTS_PER_DATANODE * datanodeCount).stopDatanodes().state();
    datanodes.forEach(datanode -> datanode.loadReplicas(state));
    master.seed(state);
    master.start();
    for (int first = 0; first < datanodeCount; first += GROUP) {
      var name = "gateway-" + first;
      var gateway = new MasterRequest.GatewayStatus(name, name + ":1", name, 1, "");
      loop.execute(() -> renewLeases(network, gateway));
      awaitAll(
          datanodes.subList(first, first + GROUP).stream()
              .map(datanode -> datanode.start(master.node().endpoint())));
    }
    awaitAll(
        state.nodes().stream()
            .map(node -> new ClusterAdminRequest.SetMode(node.id(), NodeMode.IN_SERVICE))
            .map(request -> network.call(master.node().endpoint(), request, TIMEOUT)));
  }

  private static void awaitAll(Stream<CompletableFuture<Ack>> futures) {
    CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
        .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .join();
  }

  private void renewLeases(RpcTransport network, MasterRequest.GatewayStatus gateway) {
    loop.schedule(PERIOD, () -> renewLeases(network, gateway));
    var request = new MasterRequest.RenewLeases(gateway, List.of(), List.of());
    var _ = network.call(master.node().endpoint(), request, PERIOD);
  }

  private BenchmarkResult measure(String load) throws IOException, InterruptedException {
    master.runFor(WARM_UP);
    var cpuBefore = master.cpuTime();
    long startNanos = System.nanoTime();
    heartbeats.reset();
    master.runFor(MEASUREMENT);
    double cpuSeconds = master.cpuTime().minus(cpuBefore).toNanos() / 1e9;
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    long count = heartbeats.sum();
    var status = master.admin().call(new ClusterAdminRequest.GetStatus(false), TIMEOUT, TIMEOUT);
    return ScaleBenchmark.result(
        "%,d datanodes, %s: leader".formatted(datanodes.size(), load),
        "%.0f heartbeats/s, %.0f µs each, %d problems"
            .formatted(count / seconds, cpuSeconds * 1e6 / count, status.problems().size()),
        100 * cpuSeconds / seconds,
        " % of a core");
  }
}
