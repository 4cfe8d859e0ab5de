package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.forecasts.Measure;
import io.lumeo.forecasts.Poll;
import io.lumeo.forecasts.Samples;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.server.WholeCommand;
import io.lumeo.state.Database;
import io.lumeo.storage.StorageDriver;
import io.lumeo.testing.FakeDriver;
import io.lumeo.testing.OpenIdProvider;
import io.lumeo.testing.Timeouts;
import io.lumeo.testing.Tool;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The web console in a real browser before a real `lumeo up`. What is looked at and done there is
/// in `access/console/src/test/browser`; with `-Drewrite=true` it makes the manual's pictures anew.
@Order(9)
@Tag("console")
@Tag("rest")
@Tag("accounts")
@Tag("oidc")
@Tag("reports")
class ConsoleInChromiumIT {
  private static final int HOURS = 30 * 24;
  private static final Pattern UUID = Pattern.compile("\"uuid\"\\s*:\\s*\"([^\"]+)\"");
  private static final Path ROOT = Path.of(System.getProperty("lumeo.root")).toAbsolutePath();

  @Test
  void everyPageCanBeReadAndEveryJobBeDone(
      @TempDir Path folder, @TempDir Path archive, @TempDir Path drivers) throws IOException {
    makePool(folder, "760M");
    makePool(archive, "1G"); // which nobody serves
    rememberTheLastMonth(folder);
    try (var provider = OpenIdProvider.start();
        var _ = LumeoUp.in(vouchedBy(provider, folder), withFakeDriver(drivers))) {
      var browser =
          Tool.of(List.of(ROOT.resolve("access/console/build").toString()))
              .with("LUMEO_DIR", folder.toString())
              .with("LUMEO_ARCHIVE", archive.toString())
              .with("NO_COLOR", "1")
              .within(Timeouts.LONG_JOB);
      if (Boolean.getBoolean("rewrite")) {
        browser = browser.with("LUMEO_PICTURES", ROOT.resolve("docs/images/console").toString());
      }
      browser.run("browse").expectSuccess();
    }
  }

  /// `lumeo` with [FakeDriver] registered in `folder`.
  private static Tool withFakeDriver(Path folder) throws IOException {
    var services = Files.createDirectories(folder.resolve("META-INF/services"));
    Files.writeString(services.resolve(StorageDriver.class.getName()), FakeDriver.class.getName());
    var classes = FakeDriver.class.getProtectionDomain().getCodeSource().getLocation();
    return LumeoUp.brief()
        .with("LUMEO_DRIVERS", folder + ":" + Path.of(URI.create(classes.toString())));
  }

  private static void makePool(Path folder, String size) {
    WholeCommand.run("pool", "create", "--data-size", size, "--dir", folder).expectSuccess();
  }

  /// For a month the pool has been filling, up to about what it holds when the visitors come.
  private static void rememberTheLastMonth(Path folder) throws IOException {
    var shown = WholeCommand.run("pool", "show", "--output", "json", "--dir", folder);
    var uuid = UUID.matcher(shown.expectSuccess().stdout());
    assertThat(uuid.find()).as("%s", shown).isTrue();
    var key = new SeriesKey("local", uuid.group(1), Measure.DATA_USED);
    var now = Instant.now();
    try (var database =
        Database.open(Files.createDirectories(folder.resolve("state")).resolve("state.db"))) {
      var samples = Samples.open(database);
      samples.addAll(
          IntStream.rangeClosed(1, HOURS)
              .mapToObj(hours -> HOURS + 1 - hours)
              .map(hours ->
                  new Poll(
                      now.minus(Duration.ofHours(hours)),
                      Map.of(key, (645 - hours / 3.0 + 20 * Math.sin(hours / 40.0)) * (1 << 20))))
              .toList());
      samples.flush();
      samples.rollUp(now);
    }
  }

  /// The folder, whose server is told of the provider.
  private static Path vouchedBy(OpenIdProvider provider, Path folder) throws IOException {
    var secret =
        Files.createFile(
            folder.resolve("oidc.secret"),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.writeString(secret, OpenIdProvider.SECRET);
    Files.writeString(
        folder.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit: {file: %1$s/state/audit.jsonl}
        hosts: [{name: local, kind: pool, folder: %1$s}]
        metrics: {port: 0}
        server:
          oidc:
            name: Example
            issuer: %2$s
            client: %3$s
            secretFile: %4$s
            roles: {operator: [staff]}
        """
            .formatted(folder, provider.issuer(), OpenIdProvider.CLIENT, secret));
    return folder;
  }
}
