package io.lumeo.service.environment;

import java.util.Optional;

/// The environment variables that a command sees.
@FunctionalInterface
public interface EnvironmentVariables {
  /// The value of a variable; empty if it is unset or empty.
  Optional<String> get(String name);

  /// The variables of this process.
  static EnvironmentVariables real() {
    return name -> Optional.ofNullable(System.getenv(name)).filter(value -> !value.isEmpty());
  }
}
