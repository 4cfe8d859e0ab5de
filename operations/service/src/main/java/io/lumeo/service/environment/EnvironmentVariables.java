package io.lumeo.service.environment;

import io.lumeo.common.text.ProcessText;
import java.util.Optional;

/// The environment variables that a command sees.
@FunctionalInterface
public interface EnvironmentVariables {
  /// The value of a variable; empty if it is unset or empty.
  Optional<String> get(String name);

  /// The variables of this process, as [ProcessText#variable] checks them.
  static EnvironmentVariables real() {
    return name -> ProcessText.variable(name).filter(value -> !value.isEmpty());
  }
}
