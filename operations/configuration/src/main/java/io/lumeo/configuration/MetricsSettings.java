package io.lumeo.configuration;

/// The settings of the Prometheus endpoint, which listens on loopback only.
public record MetricsSettings(int port) {
  static final Section<MetricsSettings> SECTION =
      Section.of(MetricsSettings.class, "metrics", "Where Prometheus fetches what is measured")
          .defaulting(
              "port",
              Scalars.whole(0, 65_535),
              "9846",
              "the port on the loopback address; 0 for none");
}
