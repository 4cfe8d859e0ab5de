package io.lumeo.service.local;

import java.util.Optional;

/// The environment variables that a command sees.
@FunctionalInterface
public interface Variables {
  /// The value of one; empty if it is not set, or set to nothing.
  Optional<String> get(String name);

  /// Those of this process.
  static Variables real() {
    return name -> Optional.ofNullable(System.getenv(name)).filter(value -> !value.isEmpty());
  }
}
