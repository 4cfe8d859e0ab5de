package io.lumeo.configuration.syntax;

import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/// A tagged union of sections, selected by the key `kind`.
///
/// @param sections the value of `kind` → the section
public record Choice<T>(Map<String, Section<? extends T>> sections) implements Shape<T> {
  @Override
  public Optional<T> read(Yaml yaml, String path, Reading reading) {
    var section = section(yaml);
    if (section.isPresent()) {
      return section.get().read(yaml, path, reading).map(value -> value);
    }
    var names = String.join(", ", sections.keySet());
    var kind = yaml.get("kind").orElse(null);
    if (!(yaml instanceof Yaml.Mapping)) {
      reading.mistake(
          yaml.place(), path, "expected a mapping with the key 'kind' but found " + yaml.kind());
    } else if (kind == null) {
      reading.mistake(yaml.place(), path, "the key 'kind' is missing: one of " + names);
    } else {
      var hint =
          kind instanceof Yaml.Scalar scalar
              ? Words.meant(scalar.text(), sections.keySet()).orElse("")
              : "";
      reading.mistake(
          kind.place(),
          path + ".kind",
          "expected one of %s but found %s%s".formatted(names, kind.kind(), hint));
    }
    return Optional.empty();
  }

  private Optional<Section<? extends T>> section(Yaml yaml) {
    return yaml.get("kind")
        .map(kind -> kind instanceof Yaml.Scalar scalar ? sections.get(scalar.text()) : null);
  }

  @Override
  public Map<String, Object> schema(Map<String, Object> definitions) {
    return Map.of("oneOf", sections.values().stream().map(one -> one.schema(definitions)).toList());
  }

  @Override
  public void findConfidential(Yaml yaml, Consumer<Yaml.Scalar> mask) {
    section(yaml).ifPresent(section -> section.findConfidential(yaml, mask));
  }
}
