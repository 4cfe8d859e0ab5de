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
public final class Section<T> implements Shape<T> {
  private final String name;
  private final String about;
  private final Function<Values, T> make;
  private final Map<String, Key> keys = new LinkedHashMap<>();
  private final Map<String, Function<Values, ?>> computed = new HashMap<>();
  private final List<Alternatives> alternatives = new ArrayList<>();
  private final List<Consumer<Values>> checks = new ArrayList<>();

  /// The definition of a key.
  ///
  /// @param about its description, without a period, for the schema and messages
  /// @param fallback its default, if any
  record Key(Shape<?> shape, String about, boolean required, Optional<?> fallback) {}

  /// Keys that exclude each other.
  ///
  /// @param required whether one of them must be given
  private record Alternatives(List<String> keys, boolean required) {
    void check(Values values) {
      var names = "'" + String.join("', '", keys) + "'";
      var written = keys.stream().filter(values::has).toList();
      if (written.isEmpty() && required) {
        values.mistake("needs one of " + names);
      }
      for (var extra : written.stream().skip(1).toList()) {
        values.mistake(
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
  /// @param make builds the value; called only if the mapping is valid
  public Section(String name, String about, Function<Values, T> make) {
    this.name = name;
    this.about = about;
    this.make = make;
  }

  /// A section that is bound to a record.
  public static <T extends Record> Section<T> of(Class<T> type, String name, String about) {
    return new Section<>(name, about, values -> values.bind(type));
  }

  public Section<T> required(String key, Shape<?> shape, String about) {
    return add(key, new Key(shape, about, true, Optional.empty()));
  }

  public Section<T> optional(String key, Shape<?> shape, String about) {
    return add(key, new Key(shape, about, false, Optional.empty()));
  }

  /// A key with a default, which is given as it is written in a file.
  public Section<T> defaulting(String key, Scalar<?> scalar, String text, String about) {
    try {
      return defaulting(key, scalar, scalar.parser().parse(text.replace("'", "")), text, about);
    } catch (WrongValue wrong) {
      throw new AssertionError(
          "the default of %s, %s, %s".formatted(key, text, wrong.message()), wrong);
    }
  }

  /// A key with a default that `text` describes.
  public Section<T> defaulting(
      String key, Shape<?> shape, Object fallback, String text, String about) {
    return add(
        key,
        new Key(shape, "%s (default: %s)".formatted(about, text), false, Optional.of(fallback)));
  }

  /// A nested section that has its own defaults when it is left out; `text` describes them.
  public Section<T> section(String key, Section<?> section, String text, String about) {
    return defaulting(key, section, section.defaults(), text, about);
  }

  /// A list that is empty by default.
  public Section<T> list(String key, Shape<?> item, String about) {
    return defaulting(key, Listing.of(item), List.of(), "[]", about);
  }

  /// An optional [secret][Values#secret]: `key`, or `keyFile` for a file that holds it.
  public Section<T> secret(
      String key, Scalar<SecretSource> scalar, String about, String aboutFile) {
    alternatives.add(new Alternatives(List.of(key, key + "File"), false));
    return optional(key, scalar, about)
        .optional(key + "File", Scalars.SECRET_FILE, aboutFile)
        .computed(key, values -> values.secret(key));
  }

  /// Adds the keys and checks of another section here; its value becomes `component`.
  public Section<T> inline(String component, Section<?> other) {
    keys.putAll(other.keys);
    checks.addAll(other.checks);
    return computed(component, other.make);
  }

  /// Defines a component that is derived rather than read from one key.
  public Section<T> computed(String component, Function<Values, ?> value) {
    computed.put(component, value);
    return this;
  }

  public Section<T> exactlyOneOf(String... keys) {
    alternatives.add(new Alternatives(List.of(keys), true));
    return this;
  }

  /// Adds a constraint between keys. It runs even if some are invalid, so that one pass finds all
  /// errors.
  public Section<T> checked(Consumer<Values> check) {
    checks.add(check);
    return this;
  }

  private Section<T> add(String name, Key key) {
    keys.put(name, key);
    return this;
  }

  /// The value of an empty mapping. No key may be required.
  public T defaults() {
    return read(Yaml.Mapping.EMPTY, "", new Reading(new ArrayList<>(), () -> false)).orElseThrow();
  }

  @Override
  public Optional<T> read(Yaml yaml, String path, Reading reading) {
    if (!(yaml instanceof Yaml.Mapping mapping)) {
      reading.mistake(
          yaml.place(),
          path,
          "expected a mapping (%s) but found %s"
              .formatted(String.join(", ", keys.keySet()), yaml.kind()));
      return Optional.empty();
    }
    var before = reading.mistakeCount();
    var values = new Values(keys, computed, mapping.place(), path, reading);
    mapping.entries().forEach(values::read);
    keys.forEach((name, key) -> {
      if (key.required() && !values.has(name)) {
        values.mistake("the key '%s' is missing: %s".formatted(name, key.about()));
      }
    });
    alternatives.forEach(rule -> rule.check(values));
    checks.forEach(check -> check.accept(values));
    return reading.mistakeCount() == before ? Optional.of(make.apply(values)) : Optional.empty();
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
    schema.put("description", about);
    schema.put("type", "object");
    schema.put("additionalProperties", false);
    var required = keys.entrySet().stream().filter(key -> key.getValue().required()).toList();
    if (!required.isEmpty()) {
      schema.put("required", required.stream().map(Map.Entry::getKey).toList());
    }
    if (!alternatives.isEmpty()) {
      schema.put("allOf", alternatives.stream().map(Alternatives::schema).toList());
    }
    var properties = new LinkedHashMap<String, Object>();
    keys.forEach((name, key) -> {
      var property = new LinkedHashMap<String, Object>(Map.of("description", key.about()));
      property.putAll(key.shape().schema(definitions));
      properties.put(name, property);
    });
    schema.put("properties", properties);
    return schema;
  }

  @Override
  public void findConfidential(Yaml yaml, Consumer<Yaml.Scalar> mask) {
    keys.forEach((name, key) ->
        yaml.get(name).ifPresent(value -> key.shape().findConfidential(value, mask)));
  }
}
