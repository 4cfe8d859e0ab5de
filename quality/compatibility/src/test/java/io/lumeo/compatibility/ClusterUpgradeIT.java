package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.driver.ClusterAdministration;
import io.lumeo.cluster.driver.ClusterDriver;
import io.lumeo.cluster.driver.RollingUpgrade;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.Software;
import io.lumeo.server.WholeCommand;
import io.lumeo.storage.StorageFailure;
import io.lumeo.testing.Launcher;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.Repository;
import io.lumeo.testing.Timeouts;
import io.lumeo.testing.Tool;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// `lumeo cluster upgrade` on real processes, from an earlier build to this one.
///
/// The earlier one is built from [#EARLIER_COMMIT], unless `-Dlumeo.earlier=` names its
/// `bin/lumeo`.
@Nightly
@Timeout(value = 1, unit = TimeUnit.DAYS) // each wait has its own limit
@Tag("network")
@Tag("metadata")
@Tag("cli")
class ClusterUpgradeIT {
  private static final System.Logger LOG = System.getLogger(ClusterUpgradeIT.class.getName());

  /// The last commit with the protocol before the present one.
  private static final String EARLIER_COMMIT = "8ef5f6be";

  /// Between the steps of the client, which shares its processors with ten processes.
  private static final Duration PACE = Duration.ofMillis(50);

  @TempDir Path folder;

  @Test
  void noCallOfAClientFails() throws Exception {
    // The supervisor starts nodes by the name that it was called by; so this link is installed.
    var installed = Files.createSymbolicLink(folder.resolve("lumeo"), earlierBuild());
    try (var up = program(installed).start("cluster", "up", cluster(), "--restart-after", "1s")) {
      up.await(() -> Files.exists(cluster().resolve("server.json")));
      lumeo("volume", "create", "db", PatientClient.VOLUME_BYTES).expectSuccess();
      try (var client = new PatientClient(cluster().resolve("nbd.sock"), "db")) {
        client.step();
        Files.delete(installed);
        Files.createSymbolicLink(installed, Path.of(Launcher.path()));

        assertThat(underLoad(client, () -> upgradeFromEarlier(client))).hasSize(9);
        await()
            .until(() ->
                lumeo("cluster", "status").stdout().contains("version:  " + Software.CURRENT));

        assertThat(underLoad(client, this::restartGateways)).hasSize(2);
        client.readAll();
      }
      assertThat(up.output()).doesNotContain("has failed", "was killed");
      lumeo("cluster", "scrub").expectSuccess();
      Tool.named("kill").run(up.pid()).expectSuccess();
      assertThat(up.awaitEnd()).isZero();
    }
  }

  @Test
  void theManualDoesWhatItSays() throws IOException, InterruptedException {
    var page = Repository.path(Path.of("docs/manual", EveryCommandInTheDocsIT.UPGRADE));
    new PageRunner(folder).run(Document.read(page));
  }

  /// A gateway of protocol 1.0 fails the requests that come while it stops, as the manual says. So
  /// the client is held for just that long.
  private List<RollingUpgrade.Step> upgradeFromEarlier(PatientClient client) throws StorageFailure {
    var upgrade =
        upgrade(step -> {
          synchronized (step.role() == Peer.Role.GATEWAY ? client : step) {
            stop(step);
          }
        });
    var plan = upgrade.plan(false);
    upgrade.run(plan);
    return plan;
  }

  /// Those of this build, with the client never held.
  private List<RollingUpgrade.Step> restartGateways() throws StorageFailure {
    var upgrade = upgrade(this::stop);
    var plan =
        upgrade.plan(true).stream().filter(step -> step.role() == Peer.Role.GATEWAY).toList();
    upgrade.run(plan);
    return plan;
  }

  private RollingUpgrade upgrade(RollingUpgrade.Restart restart) throws StorageFailure {
    var credentials = Map.of("credentials", cluster().resolve("admin").toString());
    var system = new ClusterDriver().open("cluster", credentials, folder, InstantSource.system());
    return ClusterAdministration.of(system)
        .upgrade(
            new RollingUpgrade.Settings(
                restart, Timeouts.HANG, progress -> LOG.log(Level.INFO, progress), () -> false));
  }

  /// Returns when the process has ended. The supervisor starts the next.
  private void stop(RollingUpgrade.Step step) {
    var script = "pid=$(cat \"$0\") && kill $pid && tail --pid=$pid -f /dev/null";
    var pid = cluster().resolve(step.node()).resolve("pid");
    Tool.named("sh").run("-c", script, pid).expectSuccess();
  }

  /// Does `work` while `client` writes and reads, and snapshots are taken.
  private <T> T underLoad(PatientClient client, Callable<T> work) throws Exception {
    var upgrade = new FutureTask<>(work);
    Thread.ofPlatform().daemon().start(upgrade);
    var steps = new AtomicInteger();
    await()
        .atMost(Timeouts.LONG_JOB)
        .pollInSameThread()
        .pollInterval(PACE)
        .until(() -> {
          client.step();
          if (steps.incrementAndGet() % 40 == 0) {
            lumeo("snapshot", "create", "db@at-" + System.nanoTime()).expectSuccess();
          }
          return upgrade.isDone();
        });
    assertThat(steps).hasValueGreaterThan(1);
    return upgrade.get();
  }

  private Tool.Result lumeo(Object... words) {
    return WholeCommand.run(
        Stream.concat(Stream.of(words), Stream.of("--dir", cluster())).toArray());
  }

  private Path cluster() {
    return folder.resolve("c");
  }

  private Path earlierBuild() throws IOException {
    var given = System.getProperty("lumeo.earlier");
    if (given != null) {
      return Path.of(given).toAbsolutePath();
    }
    var checkout = Files.createDirectory(folder.resolve("earlier"));
    var archive = folder.resolve("earlier.tar");
    Tool.named("git")
        .run("-C", Repository.path(Path.of("")), "archive", "--output", archive, EARLIER_COMMIT)
        .expectSuccess();
    Tool.named("tar").run("-xf", archive, "-C", checkout).expectSuccess();
    var launcher = checkout.resolve("bin/lumeo");
    program(launcher).run("--version").expectSuccess(); // builds it
    return launcher;
  }

  private static Tool program(Path launcher) {
    return Tool.of(List.of(launcher.toString()))
        .with("JAVA_HOME", System.getProperty("java.home"))
        .with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED)
        .within(Timeouts.LONG_JOB);
  }
}
