package io.lumeo.cluster.node;

/// A page of metrics in the text format of Prometheus. Every sample has the labels `cluster` and
/// `node`, whose values, as those of disks, need no escaping.
final class Metrics {
  private static final String PREFIX = "lumeofs_";
  private static final double BYTES_PER_MEGABYTE = 1e6;

  private final String labels;
  private final StringBuilder text = new StringBuilder();

  Metrics(String cluster, String node) {
    labels = "cluster=\"%s\",node=\"%s\"".formatted(cluster, node);
  }

  void gauge(String name, String help, double value) {
    family(name, help, "gauge");
    sample(name, labels, value);
  }

  void gauges(String name, String help, String label, Map<String, Double> values) {
    family(name, help, "gauge");
    values.forEach((key, value) -> sample(name, "%s,%s=\"%s\"".formatted(labels, label, key), value));
  }

  /// The total and the recent rate of the bytes that go one way.
  void traffic(String direction, Meter bytes) {
    var total = direction + "_bytes_total";
    family(total, "Bytes of %s requests since the start.".formatted(direction), "counter");
    sample(total, labels, bytes.total());
    gauge(
        direction + "_throughput_mbps",
        "Megabytes of %s requests a second, over a minute.".formatted(direction),
        bytes.perSecond() / BYTES_PER_MEGABYTE);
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
