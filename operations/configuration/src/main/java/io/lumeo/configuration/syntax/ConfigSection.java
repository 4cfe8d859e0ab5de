package io.lumeo.configuration.syntax;

import io.lumeo.alerts.channel.SecretSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/// A YAML mapping with known keys, bound to a record. It is the one description of its settings:
/// the parser, the defaults, the JSON Schema and the masking of secrets all follow from it.
///
/// A component takes the value of the key with its name, without the unit: `maximumBytes` that of
/// `maximum`. Any other is [#computed].
///
/// A section is built once, in a static initializer, and is then safe for use by several threads.
public final class ConfigSection<T> implements ConfigValueType<T> {
  private final String name;
  private final String description;
  private final Function<ConfigValues, T> factory;
  private final Map<String, Key> keys = new LinkedHashMap<>();
  private final Map<String, Function<ConfigValues, ?>> computed = new HashMap<>();
  private final List<ExclusiveKeys> alternatives = new ArrayList<>();
  private final List<Consumer<ConfigValues>> checks = new ArrayList<>();

  /// The definition of a key.
  ///
  /// @param description its description, without a period, for the schema and messages
  /// @param fallback its default, if any
  record Key(
      ConfigValueType<?> shape, String description, boolean required, Optional<?> fallback) {}

  /// Keys that exclude each other.
  ///
  /// @param required whether one of them must be given
  private record ExclusiveKeys(List<String> keys, boolean required) {
    void check(ConfigValues values) {
      var names = "'" + String.join("', '", keys) + "'";
      var written = keys.stream().filter(values::has).toList();
      if (written.isEmpty() && required) {
        values.addError("needs one of " + names);
      }
      for (var extra : written.stream().skip(1).toList()) {
        values.addError(
            extra,
            "only one of %s is allowed; '%s' is already set".formatted(names, written.getFirst()));
      }
    }

    Map<String, Object> schema() {
      var schemas = new ArrayList<Map<String, Object>>();
      keys.forEach(key -> schemas.add(Map.of("required", List.of(key))));
      if (!required) {
        schemas.add(Map.of("not", Map.of("anyOf", List.copyOf(schemas))));
      }
      return Map.of("oneOf", schemas);
    }
  }

  /// @param name the unique name of its schema definition
  /// @param factory builds the value; called only if the mapping is valid
  public ConfigSection(String name, String description, Function<ConfigValues, T> factory) {
    this.name = name;
    this.description = description;
    this.factory = factory;
  }

  /// A section that is bound to a record.
  public static <T extends Record> ConfigSection<T> of(
      Class<T> type, String name, String description) {
    return new ConfigSection<>(name, description, values -> values.bind(type));
  }

  public ConfigSection<T> required(String key, ConfigValueType<?> shape, String description) {
    return add(key, new Key(shape, description, true, Optional.empty()));
  }

  public ConfigSection<T> optional(String key, ConfigValueType<?> shape, String description) {
    return add(key, new Key(shape, description, false, Optional.empty()));
  }

  /// A key with a default, which is given as it is written in a file.
  public ConfigSection<T> withDefault(
      String key, ConfigScalarType<?> scalar, String text, String description) {
    try {
      return withDefault(
          key, scalar, scalar.parser().parse(text.replace("'", "")), text, description);
    } catch (InvalidConfigValueException wrong) {
      throw new AssertionError(
          "invalid default for key %s: '%s' %s".formatted(key, text, wrong.message()), wrong);
    }
  }

  /// A key with a default that `text` describes.
  public ConfigSection<T> withDefault(
      String key, ConfigValueType<?> shape, Object fallback, String text, String description) {
    return add(
        key,
        new Key(
            shape, "%s (default: %s)".formatted(description, text), false, Optional.of(fallback)));
  }

  /// A nested section that has its own defaults when it is left out; `text` describes them.
  public ConfigSection<T> section(
      String key, ConfigSection<?> section, String text, String description) {
    return withDefault(key, section, section.defaults(), text, description);
  }

  /// A list that is empty by default.
  public ConfigSection<T> list(String key, ConfigValueType<?> item, String description) {
    return withDefault(key, ConfigListType.of(item), List.of(), "[]", description);
  }

  /// An optional [secret][ConfigValues#secret]: `key`, or `keyFile` for a file that holds it.
  public ConfigSection<T> secret(
      String key,
      ConfigScalarType<SecretSource> scalar,
      String description,
      String fileDescription) {
    alternatives.add(new ExclusiveKeys(List.of(key, key + "File"), false));
    return optional(key, scalar, description)
        .optional(key + "File", ConfigScalarTypes.SECRET_FILE, fileDescription)
        .computed(key, values -> values.secret(key));
  }

  /// Adds the keys and checks of another section here; its value becomes `component`.
  public ConfigSection<T> inline(String component, ConfigSection<?> other) {
    keys.putAll(other.keys);
    checks.addAll(other.checks);
    return computed(component, other.factory);
  }

  /// Defines a component that is derived rather than read from one key.
  public ConfigSection<T> computed(String component, Function<ConfigValues, ?> value) {
    computed.put(component, value);
    return this;
  }

  public ConfigSection<T> exactlyOneOf(String... keys) {
    alternatives.add(new ExclusiveKeys(List.of(keys), true));
    return this;
  }

  /// Adds a constraint between keys. It runs even if some are invalid, so that one pass finds all
  /// errors.
  public ConfigSection<T> withCheck(Consumer<ConfigValues> check) {
    checks.add(check);
    return this;
  }

  private ConfigSection<T> add(String name, Key key) {
    keys.put(name, key);
    return this;
  }

  /// The value of an empty mapping. No key may be required.
  public T defaults() {
    return read(YamlNode.Mapping.EMPTY, "", new ConfigParseContext(new ArrayList<>(), () -> false))
        .orElseThrow();
  }

  @Override
  public Optional<T> read(YamlNode yaml, String path, ConfigParseContext context) {
    if (!(yaml instanceof YamlNode.Mapping mapping)) {
      context.addError(
          yaml.position(),
          path,
          "expected a mapping (%s) but found %s"
              .formatted(String.join(", ", keys.keySet()), yaml.description()));
      return Optional.empty();
    }
    var before = context.errorCount();
    var values = new ConfigValues(keys, computed, mapping.position(), path, context);
    mapping.entries().forEach(values::read);
    keys.forEach((name, key) -> {
      if (key.required() && !values.has(name)) {
        values.addError("the key '%s' is missing: %s".formatted(name, key.description()));
      }
    });
    alternatives.forEach(rule -> rule.check(values));
    checks.forEach(check -> check.accept(values));
    return context.errorCount() == before ? Optional.of(factory.apply(values)) : Optional.empty();
  }

  @Override
  public Map<String, Object> schema(Map<String, Object> definitions) {
    if (!definitions.containsKey(name)) {
      definitions.put(name, Map.of()); // keeps the order of first mention
      definitions.put(name, definition(definitions));
    }
    return Map.of("$ref", "#/$defs/" + name);
  }

  /// The schema of the section itself, not a reference to it.
  public Map<String, Object> definition(Map<String, Object> definitions) {
    var schema = new LinkedHashMap<String, Object>();
    schema.put("description", description);
    schema.put("type", "object");
    schema.put("additionalProperties", false);
    var required = keys.entrySet().stream().filter(key -> key.getValue().required()).toList();
    if (!required.isEmpty()) {
      schema.put("required", required.stream().map(Map.Entry::getKey).toList());
    }
    if (!alternatives.isEmpty()) {
      schema.put("allOf", alternatives.stream().map(ExclusiveKeys::schema).toList());
    }
    var properties = new LinkedHashMap<String, Object>();
    keys.forEach((name, key) -> {
      var property = new LinkedHashMap<String, Object>(Map.of("description", key.description()));
      property.putAll(key.shape().schema(definitions));
      properties.put(name, property);
    });
    schema.put("properties", properties);
    return schema;
  }

  @Override
  public void findConfidential(YamlNode yaml, Consumer<YamlNode.Scalar> mask) {
    keys.forEach((name, key) ->
        yaml.get(name).ifPresent(value -> key.shape().findConfidential(value, mask)));
  }
}
