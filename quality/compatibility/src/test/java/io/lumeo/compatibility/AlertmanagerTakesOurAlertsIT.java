package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.AlertEngine;
import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.alerts.channel.AlertmanagerChannel;
import io.lumeo.alerts.channel.NotificationChannelContext;
import io.lumeo.alerts.channel.NotificationDeliveryAttempt;
import io.lumeo.alerts.channel.ProgramRunner;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.configuration.SecretReader;
import io.lumeo.state.StateDatabase;
import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Verifies that Debian's Alertmanager interprets and resolves Lumeo's alerts correctly.
@Tag("alerts")
class AlertmanagerTakesOurAlertsIT {

  @TempDir Path directory;
  private final List<NotificationDeliveryAttempt> log = new ArrayList<>();

  @Test
  void alertStaysActiveUntilResolved() throws IOException {
    try (var alertmanager = start();
        var database = StateDatabase.open(directory.resolve("state.db"))) {
      var channel =
          new AlertmanagerChannel(
              "am", alertmanager.address(), Optional.empty(), Duration.ofSeconds(20), 0);
      var context =
          new NotificationChannelContext(
              new SecretReader(_ -> Optional.empty())::read,
              (_, _, _) -> new ProgramRunner.ExitResult(0, ""),
              InstantSource.system());
      var alerting =
          new AlertEngine(
              database,
              new AlertEngine.Config(settings(), List.of(channel), Map.of()),
              context,
              log::add);

      alerting.evaluate(
          List.of(up(), snapshot("quote\" and ünicode", 0.75)), _ -> Optional.empty());
      assertThat(alerting.deliver()).isEmpty();
      assertThat(alertmanager.await("/api/v2/alerts", body -> body.contains("SnapshotFull")))
          .contains("\"severity\":\"warning\"", "\"lv\":\"quote\\\" and ünicode\"", "next_steps");

      alerting.evaluate(
          List.of(up(), snapshot("quote\" and ünicode", 0.95)), _ -> Optional.empty());
      assertThat(alerting.deliver()).isEmpty();
      alertmanager.await("/api/v2/alerts", body -> body.contains("\"severity\":\"critical\""));

      alerting.evaluate(List.of(up(), snapshot("quote\" and ünicode", 0.1)), _ -> Optional.empty());
      assertThat(alerting.deliver()).isEmpty();
      alertmanager.await("/api/v2/alerts", body -> !body.contains("\"severity\":\"critical\""));
      assertThat(log)
          .isNotEmpty()
          .allMatch(delivery -> delivery.result() == NotificationDeliveryAttempt.Result.DELIVERED);
      assertThat(channel.test(context).result())
          .isEqualTo(NotificationDeliveryAttempt.Result.DELIVERED);
    }
  }

  private ExternalHttpService start() throws IOException {
    var configuration = directory.resolve("alertmanager.yml");
    Files.writeString(configuration, "route: {receiver: none}\nreceivers: [{name: none}]\n");
    var port = ExternalHttpService.freePort();
    return ExternalHttpService.ready(
        ExternalTool.named("prometheus-alertmanager")
            .start(
                "--config.file=" + configuration,
                "--storage.path=" + directory.resolve("alertmanager"),
                "--cluster.listen-address=",
                "--web.listen-address=127.0.0.1:" + port),
        port);
  }

  /// Alerts resolve without delay.
  private static AlertSettings settings() {
    var rule =
        BuiltInAlertRules.defaults().stream()
            .filter(one -> one.name().equals("SnapshotFull"))
            .findFirst()
            .orElseThrow();
    var quick = rule.with().clearAfter(Duration.ZERO).overrides(Map.of()).build();
    return new AlertSettings(
        List.of(quick),
        List.of(),
        new AlertSettings.Routes(List.of("am"), Map.of()),
        Duration.ofHours(4),
        Duration.ZERO);
  }

  private static MetricSample up() {
    return MetricSample.of("lumeo_host_up", Map.of("host", "db1"), 1);
  }

  private static MetricSample snapshot(String name, double ratio) {
    return MetricSample.of(
        "lumeo_snapshot_cow_used_ratio",
        Map.of("host", "db1", "vg", "vg0", "pool", "", "lv", name),
        ratio);
  }
}
