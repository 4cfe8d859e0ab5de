package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.benchmarks.overload.OverloadScenario;
import io.lumeo.benchmarks.overload.ThreeHostCluster;
import io.lumeo.benchmarks.overload.VerifiedWriteLoad;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.parallel.Isolated;

/// Load beyond the capacity of healthy links and disks must not cost redundancy, and must not hide
/// a node that has really failed.
///
/// `-Dseconds=N` sets the duration of the two cases without a failure. The nodes' logs are kept in
/// `target/overload/METHOD`. Latencies are only printed; `./dev bench cluster-overload` judges
/// them.
@Nightly
@Isolated("a node that other tests starve of CPU time is rightly evicted")
@Tag("gateway")
@Tag("datanode")
@Tag("network")
class OverloadedClusterIT {
  private static final Duration DURATION = Duration.ofSeconds(Integer.getInteger("seconds", 300));

  /// The time that the load runs before a fault, so that all queues are full.
  private static final Duration RAMP_UP = Duration.ofSeconds(10);

  private static final Duration POLL = Duration.ofMillis(500);

  private ThreeHostCluster cluster;
  private ClusterAdminClient admin;
  private VerifiedWriteLoad load;
  private Path logs;

  @BeforeEach
  void start(TestInfo test) throws IOException {
    logs = Path.of("target", "overload", test.getTestMethod().orElseThrow().getName());
    cluster = new ThreeHostCluster(logs);
    cluster.start();
    admin = ClusterAdminClient.open(cluster.directory().credentials());
  }

  @AfterEach
  void stop() throws IOException {
    try (var _ = cluster;
        var _ = admin) {
      if (load != null) {
        load.close();
      }
    }
  }

  @Test
  void saturatedLinksEvictNoReplica() throws IOException {
    assertNoEviction(OverloadScenario.LINKS);
  }

  @Test
  void saturatedDisksEvictNoReplica() throws IOException {
    assertNoEviction(OverloadScenario.DISKS);
  }

  @Test
  void slowLinkIsDroppedUnderLoad() throws IOException {
    var victim = rampUp(OverloadScenario.LINKS);
    cluster.hostOf(victim).limitLink(2);
    assertOnlyDropped(victim);
  }

  @Test
  void slowDiskIsDroppedUnderLoad() throws IOException {
    var victim = rampUp(OverloadScenario.DISKS);
    cluster.hostOf(victim).limitDisk(1, 3);
    assertOnlyDropped(victim);
  }

  /// The host goes silent first, so that no connection is reset.
  @Test
  void deadNodeIsDroppedUnderLoad() throws IOException {
    var victim = rampUp(OverloadScenario.LINKS);
    var host = cluster.hostOf(victim);
    cluster.hosts().stream().filter(other -> !other.equals(host)).forEach(host::cutTowards);
    cluster.kill(victim);
    assertOnlyDropped(victim);
  }

  @Test
  void repairFinishesOnSaturatedLinks() throws IOException {
    assertRepairFinishes(OverloadScenario.LINKS);
  }

  @Test
  void repairFinishesOnSaturatedDisks() throws IOException {
    assertRepairFinishes(OverloadScenario.DISKS);
  }

  @Test
  void wrongMtuIsNamedByDoctor() throws IOException {
    var host = cluster.hostOf(rampUp(OverloadScenario.LINKS));
    host.setPortMtu(1400);
    awaitUnderLoad(
        "diagnosed", TestTimeouts.HANG, () -> assertThat(lumeo("doctor").stdout()).contains("MTU"));
    host.setPortMtu(1500);
    stopAndVerify();
  }

  private void assertNoEviction(OverloadScenario scenario) throws IOException {
    load = scenario.start(cluster);
    var statuses = new StringBuilder();
    for (int sample = 0; sample < 5 && cluster.evictions().isEmpty(); sample++) {
      load.runFor(DURATION.dividedBy(5));
      statuses.append(lumeo("cluster", "status").stdout());
    }
    stopAndVerify();
    assertThat(cluster.evictions()).as("evictions").isEmpty();
    assertThat(status().healing().degraded()).as("degraded extents").isZero();
    assertThat(statuses).contains("saturated");
    lumeo("cluster", "scrub").expectSuccess();
  }

  private void assertOnlyDropped(String victim) throws IOException {
    awaitEviction();
    load.runFor(RAMP_UP);
    stopAndVerify();
    assertOthersWereKept(victim);
  }

  private void assertRepairFinishes(OverloadScenario scenario) throws IOException {
    var victim = rampUp(scenario);
    cluster.kill(victim);
    awaitEviction();
    load.runFor(RAMP_UP);
    assertThat(status().healing().degraded()).as("degraded extents").isPositive();
    cluster.start(victim);
    awaitUnderLoad(
        "repaired",
        TestTimeouts.LONG_JOB,
        () -> {
          var repair = status().healing();
          assertThat(repair.degraded() + repair.unavailable()).as("%s", repair).isZero();
        });
    stopAndVerify();
    assertOthersWereKept(victim);
    lumeo("cluster", "scrub").expectSuccess();
  }

  /// Starts the load, and returns a datanode whose host has neither the gateway nor the leader.
  private String rampUp(OverloadScenario scenario) throws IOException {
    load = scenario.start(cluster);
    load.runFor(RAMP_UP);
    assertThat(cluster.evictions()).as("evictions before the fault").isEmpty();
    return status().masters().self().equals("master-3") ? "datanode-2" : "datanode-3";
  }

  private void awaitEviction() throws IOException {
    awaitUnderLoad(
        "dropped",
        TestTimeouts.HANG,
        () -> assertThat(cluster.evictions()).as("evictions").isNotEmpty());
  }

  private void awaitUnderLoad(String event, Duration timeout, ThrowingRunnable assertion)
      throws IOException {
    long began = System.nanoTime();
    await(event)
        .atMost(timeout)
        .pollInSameThread()
        .pollInterval(POLL)
        .failFast(load::requireRunning)
        .untilAsserted(assertion);
    report("%s after %.1f s".formatted(event, (System.nanoTime() - began) / 1e9));
  }

  private void assertOthersWereKept(String victim) throws IOException {
    var others =
        Stream.of("datanode-1", "datanode-2", "datanode-3")
            .filter(node -> !node.equals(victim))
            .toList();
    assertThat(cluster.evictions())
        .allSatisfy(
            line -> assertThat(line.substring(0, line.indexOf("previously"))).contains(others));
  }

  private void stopAndVerify() throws IOException {
    for (var result : load.stop()) {
      report(result.toString());
      assertThat(result.writtenBytes()).isPositive();
    }
    report(cluster.evictions().size() + " evictions");
    cluster.removeLimits();
    load.verify();
  }

  private void report(String line) throws IOException {
    System.out.println(logs.getFileName() + ": " + line);
    Files.writeString(
        logs.resolve("results.log"),
        line + "\n",
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  private ClusterStatus status() throws IOException {
    return admin.call(
        new ClusterAdminRequest.GetStatus(false), Duration.ofSeconds(15), TestTimeouts.HANG);
  }

  private ExternalTool.Result lumeo(Object... words) {
    return InProcessCli.run(
        Stream.concat(Stream.of(words), Stream.of("--dir", cluster.directory().path())).toArray());
  }
}
