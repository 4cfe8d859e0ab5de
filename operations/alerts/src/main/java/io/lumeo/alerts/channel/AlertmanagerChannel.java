package io.lumeo.alerts.channel;

import io.lumeo.alerts.AlertNotification;
import io.lumeo.alerts.AlertNotificationBatch;
import io.lumeo.common.json.Json;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Sends alerts to Prometheus' Alertmanager (API v2), which does its own grouping, repeating,
/// silencing and routing. It expires alerts that are not resent, so all firing alerts are sent
/// every minute, each with an expiry time.
///
/// A change of `severity` is a new alert to Alertmanager; the milder one expires within
/// [#ALERT_TTL].
///
/// @param address such as `http://localhost:9093`. It is often on the next machine, so private
///   addresses are allowed
/// @param token a bearer token
public record AlertmanagerChannel(
    String name, URI address, Optional<SecretSource> token, Duration timeout, int retries)
    implements NotificationChannel {
  static final Duration ALERT_TTL = Duration.ofMinutes(5);

  /// An alert in Alertmanager's API.
  private record PostableAlert(
      Map<String, String> labels,
      Map<String, String> annotations,
      Instant startsAt,
      Instant endsAt) {}

  @Override
  public Stream<SecretSource> secrets() {
    return token.stream();
  }

  @Override
  public boolean requiresResend() {
    return true;
  }

  @Override
  public void deliver(AlertNotificationBatch message, NotificationChannelContext context)
      throws NotificationDeliveryException {
    var alerts = message.notices().stream().map(notice -> alert(notice, message.at())).toList();
    var url = URI.create(address.toString().replaceAll("/+$", "") + "/api/v2/alerts");
    WebhookSender.withTimeout(timeout, SsrfAddressFilter.ANY)
        .post(url, context.headers(name, token), Json.write(alerts));
  }

  private static PostableAlert alert(AlertNotification notice, Instant at) {
    var labels = new TreeMap<>(notice.alert().labels());
    labels.put("alertname", notice.alert().rule());
    labels.put("severity", notice.severity().label());
    labels.values().removeIf(String::isEmpty); // Alertmanager treats an empty label as absent
    var text = notice.text();
    var annotations = new LinkedHashMap<String, String>();
    annotations.put("summary", text.title());
    if (!text.meaning().isEmpty()) {
      annotations.put("description", text.meaning());
    }
    if (!text.next().isEmpty()) {
      annotations.put("next_steps", String.join("\n", text.next()));
    }
    var end = notice.endedAt();
    return new PostableAlert(
        labels, annotations, notice.begunAt(), end == null ? at.plus(ALERT_TTL) : end);
  }
}
