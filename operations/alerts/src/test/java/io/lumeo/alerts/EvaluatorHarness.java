package io.lumeo.alerts;

import io.lumeo.alerts.metrics.MetricSample;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Runs successive evaluations and records their notifications.
public final class EvaluatorHarness {
  static final Instant START = Instant.parse("2026-03-01T00:00:00Z");

  AlertSettings settings = AlertSettings.defaults();
  AlertState state = AlertState.empty();
  Instant now = START;
  public AlertEvaluation last =
      new AlertEvaluation(AlertState.empty(), Optional.empty(), List.of());
  final List<String> notifications = new ArrayList<>();

  /// Evaluates the rules against the given samples.
  EvaluatorHarness evaluate(MetricSample... observations) {
    last = AlertEvaluator.evaluate(state, List.of(observations), settings, now);
    state = last.state();
    last.message()
        .ifPresent(message ->
            message
                .notices()
                .forEach(notice ->
                    notifications.add(
                        "%s %s %s"
                            .formatted(
                                notice.kind(), notice.severity().label(), notice.alert().rule()))));
    return this;
  }

  EvaluatorHarness after(Duration time) {
    now = now.plus(time);
    return this;
  }

  EvaluatorHarness afterMinutes(long minutes) {
    return after(Duration.ofMinutes(minutes));
  }

  /// Returns the notifications sent since the last call.
  List<String> notifications() {
    var since = List.copyOf(notifications);
    notifications.clear();
    return since;
  }

  static MetricSample up(String host) {
    return MetricSample.of("lumeo_host_up", Map.of("host", host), 1);
  }

  static MetricSample down(String host) {
    return MetricSample.of("lumeo_host_up", Map.of("host", host), 0);
  }

  /// Returns a usage sample for snapshot `db-snap` on host `db1`.
  static MetricSample snapshot(double ratio) {
    return snapshot("db1", "db-snap", ratio);
  }

  static MetricSample snapshot(String host, String lv, double ratio) {
    return MetricSample.of(
        "lumeo_snapshot_cow_used_ratio",
        Map.of("host", host, "vg", "vg0", "pool", "", "lv", lv),
        ratio);
  }

  static MetricSample latency(double seconds) {
    return MetricSample.of(
        "lumeo_volume_latency_seconds",
        Map.of("host", "db1", "vg", "vg0", "pool", "", "lv", "data"),
        seconds);
  }
}
