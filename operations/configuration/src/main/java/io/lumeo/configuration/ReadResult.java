package io.lumeo.configuration;

import io.lumeo.configuration.syntax.Mistake;
import java.util.List;

/// The result of reading a configuration: a valid one, or all its mistakes.
public sealed interface ReadResult {
  /// It is valid.
  record Valid(Configuration configuration) implements ReadResult {}

  /// It is invalid.
  ///
  /// @param mistakes at least one, in the order one reads
  record Refused(List<Mistake> mistakes) implements ReadResult {}
}
