package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.driver.RollingUpgrade;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.protocol.SoftwareVersion;
import io.lumeo.compatibility.DocPageRunner;
import io.lumeo.compatibility.EveryCommandInTheDocsIT;
import io.lumeo.compatibility.ExecutableDocPage;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.LastRelease;
import io.lumeo.testing.rig.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// `lumeo cluster upgrade` on real processes under load. The nodes' logs are kept in
/// `target/upgrade/METHOD`.
@Nightly
@Timeout(value = 1, unit = TimeUnit.DAYS) // each wait has its own timeout
@Tag("network")
@Tag("metadata")
@Tag("cli")
@Tag("service")
class ClusterUpgradeIT {
  /// The pause between steps of the client, which shares its CPUs with ten processes.
  private static final Duration PACE = Duration.ofMillis(50);

  private interface Step {
    void run() throws IOException;
  }

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @AfterEach
  void keepLogs(TestInfo test) throws IOException {
    var logs = Path.of("target", "upgrade", test.getTestMethod().orElseThrow().getName());
    try (var files = Files.walk(directory)) {
      for (var log : files.filter(file -> file.getParent().endsWith("logs")).toList()) {
        var copy = logs.resolve(directory.relativize(log));
        Files.createDirectories(copy.getParent());
        Files.copy(log, copy, StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }

  @Test
  void noCallOnVolumesFilesOrBucketsFails() throws Exception {
    try (var up = start(Launcher.path())) {
      try (var client = clientOfAVolume(up, Launcher.path());
          var admin = ClusterAdminClient.open(new ClusterAdminDirectory(cluster()).credentials());
          var files = new FileLoadGenerator(admin, new Random(1))) {
        var s3 = clientOfABucket(Launcher.path());
        s3.step();
        files.awaitProgress();

        assertThat(underLoad(client, () -> during(this::restartAll, s3::step))).hasSize(9);

        files.awaitProgress();
        files.finish();
        assertThat(files.failures()).isEmpty();
        client.readAll();
        s3.readAll();
      }
      scrubAndStop(up);
    }
  }

  /// The release creates the cluster and its data. As in the manual, a symbolic link is then
  /// switched, and the new build runs the upgrade.
  @Test
  void lastReleaseIsUpgradedUnderLoad() throws Exception {
    var release = LastRelease.launcher();
    var installed = Files.createSymbolicLink(directory.resolve("lumeo"), Path.of(release));
    try (var up = start(installed.toString())) {
      try (var client = clientOfAVolume(up, release)) {
        var s3 = clientOfABucket(release);
        exercise(client, s3);
        run(release, "snapshot", "create", "db@released");
        var snapshot = digestOf("db@released");
        assertThat(versionLine())
            .contains(LastRelease.VERSION)
            .doesNotContain(SoftwareVersion.CURRENT.toString());

        ExternalTool.named("ln").run("-sfn", Launcher.path(), installed).expectSuccess();
        var upgrade = underLoad(client, () -> during(this::upgradeByCommand, s3::step));

        assertThat(upgrade.stdout() + upgrade.stderr()).contains("9/9 restarting");
        await()
            .untilAsserted(() ->
                assertThat(versionLine())
                    .contains(SoftwareVersion.CURRENT.toString())
                    .doesNotContain(LastRelease.VERSION));
        exercise(client, s3);
        assertThat(digestOf("db@released")).isEqualTo(snapshot);
      }
      scrubAndStop(up);
    }
  }

  @Test
  void documentedExamplesWork() throws IOException, InterruptedException {
    var page = RepositoryPaths.path(Path.of("docs/how-to", EveryCommandInTheDocsIT.UPGRADE));
    new DocPageRunner(directory).run(ExecutableDocPage.read(page));
  }

  /// Verifies all data, and then writes more.
  private static void exercise(ReconnectingQemuClient client, RetryingS3Client s3)
      throws IOException {
    client.readAll();
    s3.readAll();
    for (int step = 0; step < 30; step++) {
      client.step();
      s3.step();
    }
  }

  private String digestOf(String export) {
    var uri = LocalCluster.nbdUri(cluster().resolve("nbd.sock"), export);
    return ExternalTool.named("bash")
        .run("-o", "pipefail", "-c", "nbdcopy \"$0\" - | cksum", uri)
        .expectSuccess()
        .stdout();
  }

  private String versionLine() {
    var status = lumeo("cluster", "status");
    return status
        .stdout()
        .lines()
        .filter(line -> line.startsWith("version:"))
        .findFirst()
        .orElseThrow(() -> new AssertionError(status));
  }

  private ExternalTool.Result upgradeByCommand() {
    return run(
        Launcher.path(),
        "cluster",
        "upgrade",
        "--",
        "sh",
        "-c",
        "kill $(cat \"$0\"/{node}/pid)",
        cluster());
  }

  private ExternalTool.Result run(String launcher, Object... words) {
    return program(launcher).with("LUMEO_DIR", cluster().toString()).run(words).expectSuccess();
  }

  private ExternalTool.Background start(String launcher) {
    return program(launcher).start("cluster", "up", cluster(), "--restart-after", "1s");
  }

  private static ExternalTool program(String path) {
    return ExternalTool.of(List.of(path))
        .with("JAVA_HOME", System.getProperty("java.home"))
        .with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED)
        .within(TestTimeouts.LONG_JOB);
  }

  private ReconnectingQemuClient clientOfAVolume(ExternalTool.Background up, String launcher)
      throws IOException {
    up.await(() -> Files.exists(cluster().resolve("server.json")));
    run(launcher, "volume", "create", "db", ReconnectingQemuClient.VOLUME_BYTES);
    return new ReconnectingQemuClient(cluster().resolve("nbd.sock"), "db");
  }

  private RetryingS3Client clientOfABucket(String launcher) throws IOException {
    var key = S3Cluster.Key.of(run(launcher, "access-key", "create", "load"));
    var endpoint = LocalCluster.open(new ClusterAdminDirectory(cluster())).s3Urls().getFirst();
    return new RetryingS3Client(endpoint + "/bucket", key, directory);
  }

  private void scrubAndStop(ExternalTool.Background up) {
    assertThat(up.output()).doesNotContain("failed (see", "was killed");
    lumeo("cluster", "scrub").expectSuccess();
    ExternalTool.named("kill").run(up.pid()).expectSuccess();
    assertThat(up.awaitEnd()).isZero();
  }

  private List<RollingUpgrade.UpgradeStep> restartAll() throws StorageException {
    var upgrade = TestUpgradeRunner.of(new ClusterAdminDirectory(cluster()), this::stop);
    var plan = upgrade.plan(true);
    upgrade.run(plan);
    return plan;
  }

  /// Waits for the process to exit. The supervisor restarts it.
  private void stop(RollingUpgrade.UpgradeStep step) {
    var script = "pid=$(cat \"$0\") && kill $pid && tail --pid=$pid -f /dev/null";
    var pid = cluster().resolve(step.node()).resolve("pid");
    ExternalTool.named("sh").run("-c", script, pid).expectSuccess();
  }

  /// Does `work` while `client` writes and reads, and snapshots are taken.
  private <T> T underLoad(ReconnectingQemuClient client, Callable<T> work) throws Exception {
    var steps = new AtomicInteger();
    return during(
        work,
        () -> {
          client.step();
          if (steps.incrementAndGet() % 40 == 0) {
            lumeo("snapshot", "create", "db@at-" + System.nanoTime()).expectSuccess();
          }
        });
  }

  /// Runs `work` on another thread and repeats `step` until it finishes.
  private static <T> T during(Callable<T> work, Step step) throws Exception {
    var upgrade = new FutureTask<>(work);
    Thread.ofPlatform().daemon().start(upgrade);
    var steps = new AtomicInteger();
    await()
        .atMost(TestTimeouts.LONG_JOB)
        .pollInSameThread()
        .pollInterval(PACE)
        .until(() -> {
          step.run();
          steps.incrementAndGet();
          return upgrade.isDone();
        });
    assertThat(steps).hasValueGreaterThan(1);
    return upgrade.get();
  }

  private ExternalTool.Result lumeo(Object... words) {
    return InProcessCli.run(
        Stream.concat(Stream.of(words), Stream.of("--dir", cluster())).toArray());
  }

  private Path cluster() {
    return directory.resolve("c");
  }
}
