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
/// @param what a description with an example, for messages: `a duration such as 30s`
/// @param type the required YAML type
/// @param schema the JSON Schema constraints
/// @param hasUnit whether a bare number is reported as missing a unit rather than quotes
/// @param meanings checks that run after parsing, such as name declarations and references
public record Scalar<T>(
    String what,
    Yaml.Type type,
    Map<String, Object> schema,
    Parser<T> parser,
    List<Meaning<T>> meanings,
    boolean confidential,
    boolean hasUnit)
    implements Shape<T> {

  /// The longest quantity: thousands of digits would take minutes, or overflow the stack.
  private static final int LONGEST_QUANTITY = 100;

  /// Converts text to a value.
  public interface Parser<T> {
    /// Parses the text.
    ///
    /// @throws WrongValue if it is invalid
    T parse(String text) throws WrongValue;
  }

  /// Validates a parsed value in the context of the configuration.
  public interface Meaning<T> {
    /// Validates the value and registers any names.
    ///
    /// @throws WrongValue if the value is not allowed
    void note(T value, Yaml.Scalar yaml, String path, Reading reading) throws WrongValue;
  }

  static <T> Scalar<T> of(
      String what, Yaml.Type type, Map<String, Object> schema, Parser<T> parser) {
    return new Scalar<>(what, type, schema, parser, List.of(), false, false);
  }

  public static <T> Scalar<T> text(String what, Map<String, Object> schema, Parser<T> parser) {
    return of(what, Yaml.Type.TEXT, schema, parser);
  }

  /// Returns a type for text that matches `pattern`, which is also published in the schema.
  public static <T> Scalar<T> matching(String what, String pattern, Parser<T> parser) {
    var compiled = Pattern.compile(pattern);
    return text(
        what,
        Map.of("pattern", pattern),
        text -> {
          if (!compiled.matcher(text).matches()) {
            throw new WrongValue("is not " + what);
          }
          return parser.parse(text);
        });
  }

  /// Returns a string type that matches `pattern`.
  public static Scalar<String> matching(String what, String pattern) {
    return matching(what, pattern, text -> text);
  }

  /// Returns a type that converts the parsed value. Validators are dropped.
  public <U> Scalar<U> map(Function<T, U> function) {
    Parser<U> mapped = text -> function.apply(parser.parse(text));
    return new Scalar<>(what, type, schema, mapped, List.of(), confidential, hasUnit);
  }

  /// Returns a copy that rejects values that fail `test`.
  public Scalar<T> where(Predicate<T> test, String problem) {
    return meaning((value, _, _, _) -> {
      if (!test.test(value)) {
        throw new WrongValue(problem);
      }
    });
  }

  public Scalar<T> meaning(Meaning<T> meaning) {
    var more = new ArrayList<>(meanings);
    more.add(meaning);
    return new Scalar<>(what, type, schema, parser, List.copyOf(more), confidential, hasUnit);
  }

  /// Returns a copy whose values require a unit.
  Scalar<T> withUnit() {
    return new Scalar<>(what, type, schema, parser, meanings, confidential, true);
  }

  /// Returns a copy whose values are masked in all output.
  public Scalar<T> asConfidential() {
    return new Scalar<>(what, type, schema, parser, meanings, true, hasUnit);
  }

  @Override
  public Optional<T> read(Yaml yaml, String path, Reading reading) {
    if (!(yaml instanceof Yaml.Scalar scalar) || scalar.type() != type) {
      reading.mistake(yaml.place(), path, wrongType(yaml));
      return Optional.empty();
    }
    try {
      if (hasUnit && scalar.text().length() > LONGEST_QUANTITY) {
        throw new WrongValue("is too long for " + what);
      }
      var value = parser.parse(scalar.text());
      for (var meaning : meanings) {
        meaning.note(value, scalar, path, reading);
      }
      return Optional.of(value);
    } catch (WrongValue wrong) {
      reading.mistake(scalar.at(wrong.offset), path, shown(scalar) + " " + wrong.message());
      return Optional.empty();
    }
  }

  private String shown(Yaml.Scalar scalar) {
    if (confidential) {
      return "the value (redacted)";
    }
    return type == Yaml.Type.TEXT
        ? "'" + Words.shown(scalar.text()) + "'"
        : Words.shown(scalar.text());
  }

  private String wrongType(Yaml yaml) {
    if (yaml instanceof Yaml.Scalar scalar) {
      var number = scalar.type() == Yaml.Type.WHOLE || scalar.type() == Yaml.Type.DECIMAL;
      if (scalar.type() == Yaml.Type.NOTHING) {
        return "has no value; expected " + what;
      }
      if (confidential) {
        return "expected " + what + "; the value is redacted";
      }
      if (number && type == Yaml.Type.TEXT && hasUnit) {
        return "%s has no unit; expected %s".formatted(Words.shown(scalar.text()), what);
      }
      if (number && type == Yaml.Type.TEXT) {
        return "expected %s but found %s; put it in quotes".formatted(what, scalar.kind());
      }
    }
    return "expected %s but found %s".formatted(what, yaml.kind());
  }

  @Override
  public Map<String, Object> schema(Map<String, Object> definitions) {
    var schema = new LinkedHashMap<String, Object>();
    schema.put(
        "type",
        switch (type) {
          case WHOLE -> "integer";
          case TRUTH -> "boolean";
          case TEXT, DECIMAL, NOTHING -> "string";
        });
    schema.putAll(this.schema);
    return schema;
  }

  @Override
  public void findConfidential(Yaml yaml, Consumer<Yaml.Scalar> mask) {
    if (confidential && yaml instanceof Yaml.Scalar scalar) {
      mask.accept(scalar);
    }
  }
}
