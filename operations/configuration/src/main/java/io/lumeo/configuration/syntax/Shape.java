package io.lumeo.configuration.syntax;

import java.util.Map;
import java.util.Optional;

/// The type of a configuration value, defined once for the parser, the published schema and the
/// masking of secrets.
public sealed interface Shape<T> permits Scalar, Listing, Section, Choice {

  /// Parses the value at `path`. If it is invalid, reports at least one error and returns empty.
  Optional<T> read(Yaml yaml, String path, Reading reading);

  /// As JSON Schema. Sections are put into `definitions` and referred to.
  Map<String, Object> schema(Map<String, Object> definitions);

  /// Calls `mask` with each confidential value below `yaml`.
  void findConfidential(Yaml yaml, java.util.function.Consumer<Yaml.Scalar> mask);
}
