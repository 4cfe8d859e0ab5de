package io.lumeo.configuration.syntax;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/// The configuration type of a list whose items have one type.
///
/// @param minimum the minimum number of items
public record ConfigListType<T>(ConfigValueType<T> item, int minimum)
    implements ConfigValueType<List<T>> {

  public static <T> ConfigListType<T> of(ConfigValueType<T> item) {
    return new ConfigListType<>(item, 0);
  }

  public static <T> ConfigListType<T> atLeastOne(ConfigValueType<T> item) {
    return new ConfigListType<>(item, 1);
  }

  @Override
  public Optional<List<T>> read(YamlNode yaml, String path, ConfigParseContext context) {
    if (!(yaml instanceof YamlNode.Sequence sequence)) {
      context.addError(
          yaml.position(),
          path,
          "expected a list ('- …' lines or [ … ]) but found " + yaml.description());
      return Optional.empty();
    }
    if (sequence.items().size() < minimum) {
      context.addError(yaml.position(), path, "must not be an empty list");
      return Optional.empty();
    }
    var values = new ArrayList<T>();
    for (int i = 0; i < sequence.items().size(); i++) {
      var value = sequence.items().get(i);
      item.read(value, "%s[%s]".formatted(path, label(value, i)), context).ifPresent(values::add);
    }
    return values.size() == sequence.items().size()
        ? Optional.of(List.copyOf(values))
        : Optional.empty();
  }

  /// The item's name for messages, since its index changes with the order of the files.
  private static String label(YamlNode item, int index) {
    if (item instanceof YamlNode.Mapping mapping) {
      for (var entry : mapping.entries()) {
        var names = entry.key().equals("name") || entry.key().equals("id");
        if (names && entry.value() instanceof YamlNode.Scalar scalar && !scalar.text().isEmpty()) {
          return ConfigErrorText.sanitize(scalar.text());
        }
      }
    }
    return String.valueOf(index);
  }

  @Override
  public Map<String, Object> schema(Map<String, Object> definitions) {
    var schema = new LinkedHashMap<String, Object>();
    schema.put("type", "array");
    schema.put("items", item.schema(definitions));
    if (minimum > 0) {
      schema.put("minItems", minimum);
    }
    return schema;
  }

  @Override
  public void findConfidential(YamlNode yaml, Consumer<YamlNode.Scalar> mask) {
    if (yaml instanceof YamlNode.Sequence sequence) {
      sequence.items().forEach(value -> item.findConfidential(value, mask));
    }
  }
}
