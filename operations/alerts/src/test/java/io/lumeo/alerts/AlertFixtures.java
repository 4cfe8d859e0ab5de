package io.lumeo.alerts;

import io.lumeo.alerts.channel.AlertJson;
import io.lumeo.alerts.channel.NotificationChannel;
import io.lumeo.alerts.channel.NotificationChannelContext;
import io.lumeo.alerts.channel.NotificationDeliveryException;
import io.lumeo.alerts.channel.ProgramRunner;
import io.lumeo.alerts.channel.Secret;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.RemedyAction;
import io.lumeo.problem.Severity;
import io.lumeo.storage.health.HostShell;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Alert messages and channels for tests.
public final class AlertFixtures {
  public static final Instant AT = Instant.parse("2026-03-01T12:00:00Z");

  public static final NotificationChannelContext CONTEXT =
      context((_, _, _) -> new ProgramRunner.ExitResult(0, ""), () -> AT);

  private AlertFixtures() {}

  public static AlertNotificationBatch firing(String lv) {
    return message(notice(AlertNotification.Kind.FIRING, lv));
  }

  public static AlertNotificationBatch resolved(String lv) {
    return message(notice(AlertNotification.Kind.RESOLVED, lv));
  }

  public static AlertNotificationBatch message(AlertNotification... notices) {
    return new AlertNotificationBatch("1772366400000-00ff", AT, List.of(notices));
  }

  public static AlertNotification notice(AlertNotification.Kind kind, String lv) {
    var labels = new TreeMap<>(Map.of("host", "db1", "vg", "vg0", "pool", "", "lv", lv));
    var alert = alert("SnapshotFull", labels, 0.95, AT.minusSeconds(90));
    var extension = RemedyAction.EXTEND_SNAPSHOT_STORE.of("vg0/" + lv, "2G");
    var rule = BuiltInAlertRules.of(ProblemCode.SNAPSHOT_FULL);
    return new AlertNotification(
        kind,
        alert,
        Severity.CRITICAL,
        AlertText.of(rule, alert.withRemedies("", List.of(extension)), HostShell.LOCAL, AT),
        AT.minusSeconds(90),
        kind == AlertNotification.Kind.RESOLVED ? AT : null);
  }

  /// Creates an alert that is firing at its third threshold.
  static Alert alert(String rule, SortedMap<String, String> labels, double value, Instant since) {
    return Alert.initial(rule, labels, since)
        .withObservation(MetricSample.of("", labels, value))
        .at(2, since, List.of(since));
  }

  public static SecretSource written(Object secret) {
    return new SecretSource.Written(Secret.of(secret.toString()));
  }

  /// Returns a context that resolves inline secrets.
  public static NotificationChannelContext context(ProgramRunner programs, InstantSource clock) {
    return new NotificationChannelContext(
        source -> ((SecretSource.Written) source).secret(), programs, clock);
  }

  /// A channel that records or rejects messages.
  static final class RecordingChannel implements NotificationChannel {
    final List<AlertNotificationBatch> messages = new ArrayList<>();
    private final String name;
    private final boolean wantsWhatStands;
    int refusals;
    int retries = DEFAULT_RETRIES;
    boolean failsPermanently;

    RecordingChannel(String name) {
      this(name, false);
    }

    RecordingChannel(String name, boolean wantsWhatStands) {
      this.name = name;
      this.wantsWhatStands = wantsWhatStands;
    }

    @Override
    public String name() {
      return name;
    }

    @Override
    public boolean requiresResend() {
      return wantsWhatStands;
    }

    @Override
    public void deliver(AlertNotificationBatch message, NotificationChannelContext context)
        throws NotificationDeliveryException {
      if (failsPermanently) {
        throw NotificationDeliveryException.permanent("never");
      }
      if (refusals > 0) {
        refusals--;
        throw NotificationDeliveryException.temporary("not now");
      }
      messages.add(message);
    }

    @Override
    public int retries() {
      return retries;
    }

    List<String> subjects() {
      return messages.stream().map(AlertNotificationBatch::subject).toList();
    }
  }

  public static JsonNode json(String text) {
    return JsonMapper.shared().readTree(text);
  }

  /// The value after it was stored and read back.
  public static <T> T stored(T value, Class<T> type) {
    try {
      return AlertJson.parseStored(Json.writeString(value), type);
    } catch (InvalidJsonException e) {
      throw new UncheckedIOException(e);
    }
  }
}
