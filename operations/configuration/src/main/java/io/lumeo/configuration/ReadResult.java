package io.lumeo.configuration;

import io.lumeo.configuration.syntax.Mistake;
import java.util.List;

/// The result of parsing a configuration: the valid configuration, or all of its errors.
public sealed interface ReadResult {
  /// A valid configuration.
  record Valid(Configuration configuration) implements ReadResult {}

  /// An invalid configuration.
  ///
  /// @param mistakes at least one error, sorted by position
  record Refused(List<Mistake> mistakes) implements ReadResult {}
}
