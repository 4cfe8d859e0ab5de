package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;

/// The settings of the Prometheus endpoint, which listens on loopback only.
public record MetricsSettings(int port) {
  public static final Section<MetricsSettings> SECTION =
      Section.of(MetricsSettings.class, "metrics", "Where Prometheus fetches what is measured")
          .defaulting(
              "port",
              Scalars.whole(0, 65_535),
              "9846",
              "the port on the loopback address; 0 for none");
}
