package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.datanode.Datanode.DiskTimes;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.status.DatanodeStats;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.testing.SimulatedClock;
import io.lumeo.testing.SimulatedEventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DatanodeStatsReporterTest {
  private static final long MILLI = 1_000_000;

  private final SimulatedClock clock = new SimulatedClock();
  private final SimulatedEventLoop loop = new SimulatedEventLoop(clock, new Random(1));
  private final List<DatanodeStats> reported = new ArrayList<>();
  private long calls;

  @Test
  void heartbeatsReportSlowestBusyDiskAndShortestRoundTrip() {
    var reporter = new DatanodeStatsReporter(loop, new SlowLeader(), "d", true);
    reporter.monitor("fast", () -> new DiskTimes(calls, calls * MILLI, 0, 0, 0, 0));
    reporter.monitor(
        "slow",
        () ->
            new DiskTimes(
                calls, calls * 30 * MILLI, calls, calls * MILLI, calls, calls * 2 * MILLI));
    reporter.monitor("rare", () -> new DiskTimes(calls / 100, calls * 900 * MILLI, 0, 0, 0, 0));
    var beat =
        new MasterRequest.Heartbeat(
            new DatanodeStatus("d", "d:1", "h", "z", 1, 1, 0, List.of(), null));

    for (int i = 0; i < 40; i++) {
      var _ = reporter.call("m:1", beat, Duration.ofSeconds(1));
      calls += 100;
      clock.advance(Duration.ofMillis(500));
    }

    assertThat(reported.getFirst()).isEqualTo(new DatanodeStats("d", true, "", 0, 0, 0, 0));
    assertThat(reported.getLast())
        .isEqualTo(new DatanodeStats("d", true, "slow", 30_000, 1000, 2000, 25_000));
  }

  /// Answers after 25 ms, and every other time after a pause.
  private final class SlowLeader implements RpcTransport {
    @Override
    public <R extends Record> CompletableFuture<R> call(
        String address, ClusterRequest<R> request, Duration timeout) {
      reported.add(Objects.requireNonNull(((MasterRequest.Heartbeat) request).stats()));
      var reply = new CompletableFuture<R>();
      loop.schedule(
          Duration.ofMillis(reported.size() % 2 == 0 ? 25 : 400), () -> reply.complete(null));
      return reply;
    }
  }
}
