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
              "9846",
              "the port on the loopback address; 0 disables the endpoint");
}
