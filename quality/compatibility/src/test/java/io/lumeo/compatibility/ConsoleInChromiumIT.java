package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.forecasts.MetricsPoll;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.server.InProcessCli;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.StorageDriver;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.FakeDriver;
import io.lumeo.testing.FakeOidcProvider;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.HostNetworkLock;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the web console in a real browser against a real `lumeo up`. The scenarios are in
/// `app/console/src/test/browser`. `-Drewrite=true` regenerates the manual's screenshots.
@Tag("console")
@Tag("rest")
@Tag("accounts")
@Tag("reports")
class ConsoleInChromiumIT {
  private static final int HOURS = 30 * 24;
  private static final Pattern UUID = Pattern.compile("\"uuid\"\\s*:\\s*\"([^\"]+)\"");
  private static final Path ROOT = Path.of(System.getProperty("lumeo.root")).toAbsolutePath();

  @Test
  void everyPageCanBeReadAndEveryJobBeDone(
      @TempDir Path directory, @TempDir Path archive, @TempDir Path drivers) throws IOException {
    makePool(directory, "760M");
    makePool(archive, "1G"); // stays offline
    fill(directory);
    rememberTheLastMonth(directory);
    try (var provider = FakeOidcProvider.start();
        var _ = LumeoUpProcess.in(vouchedBy(provider, directory), withFakeDrivers(drivers))) {
      var browser =
          ExternalTool.of(List.of(ROOT.resolve("app/console/build").toString()))
              .with("LUMEO_DIR", directory.toString())
              .with("LUMEO_ARCHIVE", archive.toString())
              .with("NO_COLOR", "1")
              .within(TestTimeouts.LONG_JOB);
      if (Boolean.getBoolean("rewrite")) {
        browser = browser.with("LUMEO_PICTURES", ROOT.resolve("docs/images/console").toString());
      }
      var visitor = browser;
      HostNetworkLock.shared(() -> visitor.run("browse").expectSuccess());
    }
  }

  /// `lumeo` with [FakeDriver] and [UnhealthyFakeDriver] registered in `directory`.
  private static ExternalTool withFakeDrivers(Path directory) throws IOException {
    var services = Files.createDirectories(directory.resolve("META-INF/services"));
    var drivers = List.of(FakeDriver.class, UnhealthyFakeDriver.class);
    Files.write(
        services.resolve(StorageDriver.class.getName()),
        drivers.stream().map(Class::getName).toList());
    var classPath = new StringBuilder(directory.toString());
    for (var driver : drivers) {
      var classes = driver.getProtectionDomain().getCodeSource().getLocation();
      classPath.append(':').append(Path.of(URI.create(classes.toString())));
    }
    return LumeoUpProcess.brief().with("LUMEO_DRIVERS", classPath.toString());
  }

  /// Uses ample metadata space; otherwise the few blocks of one change could count as rapid
  /// filling.
  private static void makePool(Path directory, String size) {
    InProcessCli.run(
            "pool", "create", "--data-size", size, "--meta-size", "64M", "--dir", directory)
        .expectSuccess();
  }

  /// Creates enough volumes and snapshots to trigger a usage alert. They are written before the
  /// server starts, so that the agent does not report a runaway writer.
  private static void fill(Path directory) throws IOException {
    for (var volume : List.of("db 200G", "mail 80G", "builds 40G", "wiki 20G")) {
      lumeo(directory, "volume create %s --tag production".formatted(volume));
    }
    write(directory, "db", 0, 300);
    write(directory, "mail", 0, 120);
    write(directory, "builds", 0, 60);
    lumeo(directory, "snapshot create db db-monday");
    write(directory, "db", 40, 90);
    lumeo(directory, "snapshot create db db-tuesday");
    lumeo(directory, "snapshot create mail mail-tuesday");
    write(directory, "db", 100, 50);
    lumeo(directory, "volume clone db-monday db-trial");
    write(directory, "db-trial", 0, 20);
    lumeo(directory, "snapshot create db-trial db-trial-done");
  }

  private static void lumeo(Path directory, String words) {
    InProcessCli.run(
            Stream.concat(Stream.of(words.split(" ")), Stream.of("--dir", directory)).toArray())
        .expectSuccess();
  }

  private static void write(Path directory, String volume, long fromMebibytes, long mebibytes)
      throws IOException {
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(directory), null);
        var device = volumes.open(volume);
        var arena = Arena.ofConfined()) {
      var data = arena.allocate(1 << 20).fill((byte) 7);
      for (long at = fromMebibytes; at < fromMebibytes + mebibytes; at++) {
        device.write(at << 20, data);
      }
      device.flush();
    }
  }

  /// Records a month of growth, up to about the pool's usage when the browser tests start.
  private static void rememberTheLastMonth(Path directory) throws IOException {
    var shown = InProcessCli.run("pool", "show", "--output", "json", "--dir", directory);
    var uuid = UUID.matcher(shown.expectSuccess().stdout());
    assertThat(uuid.find()).as("%s", shown).isTrue();
    var key = new SeriesKey("local", uuid.group(1), SeriesMetric.DATA_USED);
    var now = Instant.now();
    try (var database =
        StateDatabase.open(
            Files.createDirectories(directory.resolve("state")).resolve("state.db"))) {
      var samples = TimeSeriesStore.open(database);
      samples.addAll(
          IntStream.rangeClosed(1, HOURS)
              .mapToObj(hours -> HOURS + 1 - hours)
              .map(hours ->
                  new MetricsPoll(
                      now.minus(Duration.ofHours(hours)),
                      Map.of(key, (645 - hours / 3.0 + 20 * Math.sin(hours / 40.0)) * (1 << 20))))
              .toList());
      samples.flush();
      samples.rollUp(now);
    }
  }

  /// Configures the directory's server to use the provider and returns the directory.
  private static Path vouchedBy(FakeOidcProvider provider, Path directory) throws IOException {
    var secret =
        Files.createFile(
            directory.resolve("oidc.secret"),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.writeString(secret, FakeOidcProvider.SECRET);
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit: {file: %1$s/state/audit.jsonl}
        hosts: [{name: local, kind: pool, directory: %1$s}]
        metrics: {port: 0}
        server:
          oidc:
            name: Example
            issuer: %2$s
            client: %3$s
            secretFile: %4$s
            roles: {operator: [staff]}
        """
            .formatted(directory, provider.issuer(), FakeOidcProvider.CLIENT, secret));
    return directory;
  }
}
