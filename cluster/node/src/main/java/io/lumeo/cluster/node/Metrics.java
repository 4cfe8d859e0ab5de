package io.lumeo.cluster.node;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Map;

/// A page of metrics in the text format of Prometheus. Every sample has the labels `cluster` and
/// `node`, whose values, as those of disks, need no escaping.
final class Metrics {
  private static final String PREFIX = "lumeofs_";

  private final String labels;
  private final StringBuilder text = new StringBuilder();

  Metrics(String cluster, String node) {
    labels = "cluster=\"%s\",node=\"%s\"".formatted(cluster, node);
  }

  void gauge(String name, String help, double value) {
    family(name, help, "gauge");
    sample(name, labels, value);
  }

  void gauge(String name, String help, long count) {
    gauge(name, help, (double) count);
  }

  void gauges(String name, String help, String label, Map<String, Double> values) {
    family(name, help, "gauge");
    values.forEach(
        (key, value) -> sample(name, "%s,%s=\"%s\"".formatted(labels, label, key), value));
  }

  void counter(String name, String help, long total) {
    family(name, help, "counter");
    sample(name, labels, (double) total);
  }

  String text() {
    return text.toString();
  }

  private void family(String name, String help, String type) {
    text.append("# HELP ").append(PREFIX).append(name).append(' ').append(help).append('\n');
    text.append("# TYPE ").append(PREFIX).append(name).append(' ').append(type).append('\n');
  }

  private void sample(String name, String allLabels, double value) {
    var number = BigDecimal.valueOf(value).setScale(4, RoundingMode.HALF_UP).stripTrailingZeros();
    text.append(PREFIX).append(name).append('{').append(allLabels).append("} ");
    text.append(number.toPlainString()).append('\n');
  }
}
