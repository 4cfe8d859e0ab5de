package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;

/// The settings of the Prometheus endpoint, which listens on loopback only.
public record MetricsSettings(int port) {
  public static final ConfigSection<MetricsSettings> SECTION =
      ConfigSection.of(MetricsSettings.class, "metrics", "The Prometheus metrics endpoint")
          .withDefault(
              "port",
              ConfigScalarTypes.integer(0, 65_535),
              "0",
              "a port on the loopback address, such as 9846, at which every local user can read the metrics and the names in them; 0 for none");
}
