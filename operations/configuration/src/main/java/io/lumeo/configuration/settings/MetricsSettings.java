package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;

/// The settings of the Prometheus endpoint, which listens on loopback only.
public record MetricsSettings(int port) {
  public static final Section<MetricsSettings> SECTION =
      Section.of(MetricsSettings.class, "metrics", "The Prometheus metrics endpoint")
          .defaulting(
              "port",
              Scalars.whole(0, 65_535),
              "9846",
              "the port on the loopback address; 0 disables the endpoint");
}
