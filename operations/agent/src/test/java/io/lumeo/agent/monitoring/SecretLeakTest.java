package io.lumeo.agent.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.audit.AuditQuery;
import io.lumeo.reports.HtmlReportRenderer;
import io.lumeo.reports.MarkdownReportRenderer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// No secret leaks when failing channels echo their requests, even without audit log redaction.
class SecretLeakTest {
  private static final String SECRET = "hunter2";

  @TempDir Path directory;
  private final List<String> logged = new CopyOnWriteArrayList<>();

  @Test
  void noSecretIsAnywhere() throws IOException, InterruptedException {
    var log = Logger.getLogger("io.lumeo");
    var listener = new Listening();
    log.addHandler(listener);
    log.setLevel(Level.ALL);
    System.getLogger("io.lumeo.probe").log(System.Logger.Level.DEBUG, "probe");
    try (var receiver = RecordingPingServer.open();
        var harness =
            new MonitoringHarness(Files.createDirectory(directory.resolve("state")), "")) {
      receiver.echoes = true;
      harness.configuration = harness.configured(yaml(receiver.address()));
      var host = HostFixture.host("db1");
      host.poolUsedBytes = 95 * HostFixture.GIB;
      harness.hosts.add(host);
      harness.runs.handledUpTo(RecurringHostJob.snapshot("p"), "db1", harness.now);
      harness.runs.add(
          RecurringHostJob.snapshot("p"),
          "db1",
          harness.now,
          new JobRunRecord.End(harness.now, JobRunRecord.Result.FAILED, "the group is full"));
      while (failures(harness) < 3) {
        harness.poll();
        harness.now = harness.now.plus(Duration.ofMinutes(20));
      }
      assertThat(receiver.paths).anyMatch(path -> path.contains(SECRET + "-url"));
      assertThat(receiver.paths).anyMatch(path -> path.contains(SECRET + "-ping"));
      for (var channel : List.of("hook", "am", "mail")) {
        assertThat(harness.test(channel).reason()).isNotEmpty().doesNotContain(SECRET);
      }
      var settings = harness.configuration.reports().getFirst();
      var report = harness.monitoring.report(settings, MonitoringHarness.START, harness.now);
      assertThat(HtmlReportRenderer.render(report))
          .contains("message.deliver")
          .doesNotContain(SECRET);
      assertThat(MarkdownReportRenderer.render(report)).doesNotContain(SECRET);
      assertThat(harness.problems.all().toString()).doesNotContain(SECRET);
    } finally {
      log.removeHandler(listener);
      log.setLevel(null);
    }
    try (var files = Files.walk(directory.resolve("state"))) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        assertThat(Files.readString(file, StandardCharsets.ISO_8859_1))
            .as(file.toString())
            .doesNotContain(SECRET);
      }
    }
    assertThat(logged).isNotEmpty().noneMatch(text -> text.contains(SECRET));
  }

  private String yaml(String address) throws IOException {
    return """
    policies: [{id: p, volumes: [{name: a}], schedule: '@daily', pingFile: %s}]
    channels:
      - {name: hook, kind: webhook, urlFile: %s, secretFile: %s, allowPrivate: true}
      - {name: am, kind: alertmanager, url: '%s', tokenFile: %s}
      - {name: mail, kind: smtp, server: 127.0.0.1, port: 1, user: u, passwordFile: %s,
         from: a@example.com, to: [b@example.com]}
    alerts: {channels: [hook, am, mail]}
    reports: [{name: all, schedule: '@yearly'}]
    """
        .formatted(
            secret("ping", address + "/hunter2-ping"),
            secret("url", address + "/hunter2-url"),
            secret("key", "hunter2-key"),
            address,
            secret("token", "hunter2-token"),
            secret("password", "hunter2-password"));
  }

  private Path secret(String name, String text) throws IOException {
    var file = Files.writeString(directory.resolve(name), text);
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
  }

  /// Returns the number of abandoned deliveries.
  private static long failures(MonitoringHarness harness) {
    return harness.audit.find(AuditQuery.latest(50)).stream()
        .filter(record -> record.entry().verb().equals("message.deliver"))
        .count();
  }

  private final class Listening extends Handler {
    @Override
    public void publish(LogRecord record) {
      logged.add(record.getMessage() + " " + record.getThrown());
    }

    @Override
    public void flush() {
      // Nothing is buffered.
    }

    @Override
    public void close() {
      // Nothing to close.
    }
  }
}
