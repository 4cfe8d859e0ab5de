package io.lumeo.configuration.syntax;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// The configuration type of a scalar: a string format, an integer or a boolean.
///
/// @param description a description with an example, for messages: `a duration such as 30s`
/// @param type the required YAML type
/// @param schema the JSON Schema constraints
/// @param hasUnit whether a bare number is reported as missing a unit rather than quotes
/// @param validators checks that run after parsing, such as name declarations and references
public record ConfigScalarType<T>(
    String description,
    YamlNode.Type type,
    Map<String, Object> schema,
    Parser<T> parser,
    List<Validator<T>> validators,
    boolean confidential,
    boolean hasUnit)
    implements ConfigValueType<T> {

  /// The longest quantity: thousands of digits would take minutes, or overflow the stack.
  private static final int MAX_QUANTITY_LENGTH = 100;

  /// Converts text to a value.
  public interface Parser<T> {
    /// Parses the text.
    ///
    /// @throws InvalidConfigValueException if it is invalid
    T parse(String text) throws InvalidConfigValueException;
  }

  /// Validates a parsed value in the context of the configuration.
  public interface Validator<T> {
    /// Validates the value and registers any names.
    ///
    /// @throws InvalidConfigValueException if the value is not allowed
    void validate(T value, YamlNode.Scalar yaml, String path, ConfigParseContext context)
        throws InvalidConfigValueException;
  }

  static <T> ConfigScalarType<T> of(
      String description, YamlNode.Type type, Map<String, Object> schema, Parser<T> parser) {
    return new ConfigScalarType<>(description, type, schema, parser, List.of(), false, false);
  }

  public static <T> ConfigScalarType<T> text(
      String description, Map<String, Object> schema, Parser<T> parser) {
    return of(description, YamlNode.Type.TEXT, schema, parser);
  }

  /// Returns a type for text that matches `pattern`, which is also published in the schema.
  public static <T> ConfigScalarType<T> matching(
      String description, String pattern, Parser<T> parser) {
    var compiled = Pattern.compile(pattern);
    return text(
        description,
        Map.of("pattern", pattern),
        text -> {
          if (!compiled.matcher(text).matches()) {
            throw new InvalidConfigValueException("is not " + description);
          }
          return parser.parse(text);
        });
  }

  /// Returns a string type that matches `pattern`.
  public static ConfigScalarType<String> matching(String description, String pattern) {
    return matching(description, pattern, text -> text);
  }

  /// Returns a type that converts the parsed value. Validators are dropped.
  public <U> ConfigScalarType<U> map(Function<T, U> function) {
    Parser<U> mapped = text -> function.apply(parser.parse(text));
    return new ConfigScalarType<>(
        description, type, schema, mapped, List.of(), confidential, hasUnit);
  }

  /// Returns a copy that rejects values that fail `test`.
  public ConfigScalarType<T> where(Predicate<T> test, String problem) {
    return withValidator((value, _, _, _) -> {
      if (!test.test(value)) {
        throw new InvalidConfigValueException(problem);
      }
    });
  }

  public ConfigScalarType<T> withValidator(Validator<T> validator) {
    var more = new ArrayList<>(validators);
    more.add(validator);
    return new ConfigScalarType<>(
        description, type, schema, parser, List.copyOf(more), confidential, hasUnit);
  }

  /// Returns a copy whose values require a unit.
  ConfigScalarType<T> withUnit() {
    return new ConfigScalarType<>(
        description, type, schema, parser, validators, confidential, true);
  }

  /// Returns a copy whose values are masked in all output.
  public ConfigScalarType<T> asConfidential() {
    return new ConfigScalarType<>(description, type, schema, parser, validators, true, hasUnit);
  }

  @Override
  public Optional<T> read(YamlNode yaml, String path, ConfigParseContext context) {
    if (!(yaml instanceof YamlNode.Scalar scalar) || scalar.type() != type) {
      context.addError(yaml.position(), path, wrongType(yaml));
      return Optional.empty();
    }
    try {
      if (hasUnit && scalar.text().length() > MAX_QUANTITY_LENGTH) {
        throw new InvalidConfigValueException("is too long for " + description);
      }
      var value = parser.parse(scalar.text());
      for (var validator : validators) {
        validator.validate(value, scalar, path, context);
      }
      return Optional.of(value);
    } catch (InvalidConfigValueException wrong) {
      context.addError(scalar.at(wrong.offset), path, displayValue(scalar) + " " + wrong.message());
      return Optional.empty();
    }
  }

  private String displayValue(YamlNode.Scalar scalar) {
    if (confidential) {
      return "the value (redacted)";
    }
    return type == YamlNode.Type.TEXT
        ? "'" + ConfigErrorText.sanitize(scalar.text()) + "'"
        : ConfigErrorText.sanitize(scalar.text());
  }

  private String wrongType(YamlNode yaml) {
    if (yaml instanceof YamlNode.Scalar scalar) {
      var number = scalar.type() == YamlNode.Type.INTEGER || scalar.type() == YamlNode.Type.DECIMAL;
      if (scalar.type() == YamlNode.Type.NULL) {
        return "has no value; expected " + description;
      }
      if (confidential) {
        return "expected " + description + "; the value is redacted";
      }
      if (number && type == YamlNode.Type.TEXT && hasUnit) {
        return "%s has no unit; expected %s"
            .formatted(ConfigErrorText.sanitize(scalar.text()), description);
      }
      if (number && type == YamlNode.Type.TEXT) {
        return "expected %s but found %s; put it in quotes"
            .formatted(description, scalar.description());
      }
    }
    return "expected %s but found %s".formatted(description, yaml.description());
  }

  @Override
  public Map<String, Object> schema(Map<String, Object> definitions) {
    var schema = new LinkedHashMap<String, Object>();
    schema.put(
        "type",
        switch (type) {
          case INTEGER -> "integer";
          case BOOLEAN -> "boolean";
          case TEXT, DECIMAL, NULL -> "string";
        });
    schema.putAll(this.schema);
    return schema;
  }

  @Override
  public void findConfidential(YamlNode yaml, Consumer<YamlNode.Scalar> mask) {
    if (confidential && yaml instanceof YamlNode.Scalar scalar) {
      mask.accept(scalar);
    }
  }
}
