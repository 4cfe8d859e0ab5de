package io.lumeo.configuration.syntax;

import java.util.Map;
import java.util.Optional;

/// The type of a configuration value, defined once for the parser, the published schema and the
/// masking of secrets.
public sealed interface ConfigValueType<T>
    permits ConfigScalarType, ConfigListType, ConfigSection, ConfigTaggedUnionType {

  /// Parses the value at `path`. If it is invalid, reports at least one error and returns empty.
  Optional<T> read(YamlNode yaml, String path, ConfigParseContext context);

  /// Describes this type as JSON Schema. Sections are put into `definitions` and referred to.
  Map<String, Object> schema(Map<String, Object> definitions);

  /// Calls `mask` with each confidential value below `yaml`.
  void findConfidential(YamlNode yaml, java.util.function.Consumer<YamlNode.Scalar> mask);
}
