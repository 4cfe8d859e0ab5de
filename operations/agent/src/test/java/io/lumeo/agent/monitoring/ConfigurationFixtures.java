package io.lumeo.agent.monitoring;

import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import java.util.List;

/// Test configurations parsed from YAML.
public final class ConfigurationFixtures {
  /// Two hosts, and no port for metrics.
  public static final String HOSTS =
      """
      hosts:
        - {name: db1, kind: lvm}
        - {name: web1, kind: lvm, ssh: web1.example.com}
      metrics: {port: 0}
      """;

  private ConfigurationFixtures() {}

  static Configuration by(String yaml) {
    return switch (new ConfigurationReader()
        .read(List.of(new ConfigSourceFile("lumeo.yaml", yaml)))) {
      case ConfigParseResult.Valid(var configuration) -> configuration;
      case ConfigParseResult.Invalid(var errors) -> throw new AssertionError(errors.toString());
    };
  }

  /// Returns a configuration with the two hosts and the given YAML.
  public static Configuration with(String yaml) {
    return by(HOSTS + yaml);
  }
}
