package io.lumeo.configuration.syntax;

import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/// A tagged union of sections, selected by the key `kind`.
///
/// @param sections the value of `kind` → the section
public record ConfigTaggedUnionType<T>(Map<String, ConfigSection<? extends T>> sections)
    implements ConfigValueType<T> {
  @Override
  public Optional<T> read(YamlNode yaml, String path, ConfigParseContext context) {
    var section = section(yaml);
    if (section.isPresent()) {
      return section.get().read(yaml, path, context).map(value -> value);
    }
    var names = String.join(", ", sections.keySet());
    var kind = yaml.get("kind").orElse(null);
    if (!(yaml instanceof YamlNode.Mapping)) {
      context.addError(
          yaml.position(),
          path,
          "expected a mapping with the key 'kind' but found " + yaml.description());
    } else if (kind == null) {
      context.addError(yaml.position(), path, "the key 'kind' is missing: one of " + names);
    } else {
      var hint =
          kind instanceof YamlNode.Scalar scalar
              ? ConfigErrorText.didYouMean(scalar.text(), sections.keySet()).orElse("")
              : "";
      context.addError(
          kind.position(),
          path + ".kind",
          "expected one of %s but found %s%s".formatted(names, kind.description(), hint));
    }
    return Optional.empty();
  }

  private Optional<ConfigSection<? extends T>> section(YamlNode yaml) {
    return yaml.get("kind")
        .map(kind -> kind instanceof YamlNode.Scalar scalar ? sections.get(scalar.text()) : null);
  }

  @Override
  public Map<String, Object> schema(Map<String, Object> definitions) {
    return Map.of("oneOf", sections.values().stream().map(one -> one.schema(definitions)).toList());
  }

  @Override
  public void findConfidential(YamlNode yaml, Consumer<YamlNode.Scalar> mask) {
    section(yaml).ifPresent(section -> section.findConfidential(yaml, mask));
  }
}
