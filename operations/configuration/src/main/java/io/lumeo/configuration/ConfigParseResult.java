package io.lumeo.configuration;

import io.lumeo.configuration.syntax.ConfigError;
import java.util.List;

/// The result of parsing a configuration: the valid configuration, or all of its errors.
public sealed interface ConfigParseResult {
  /// A valid configuration.
  record Valid(Configuration configuration) implements ConfigParseResult {}

  /// An invalid configuration.
  ///
  /// @param errors at least one error, sorted by position
  record Invalid(List<ConfigError> errors) implements ConfigParseResult {}
}
