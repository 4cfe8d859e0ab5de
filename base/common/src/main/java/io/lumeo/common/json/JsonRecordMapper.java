package io.lumeo.common.json;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectReader;

/// Binds records to and from the trees of [Json], with Jackson. Journals, stored state, API bodies
/// and command output all use it, so a new record needs no mapping code.
///
/// | Java | JSON |
/// | --- | --- |
/// | record | an object with a field for each component |
/// | record of a sealed interface | the same, with `"type": "extend-volume"` first |
/// | enum | its [#enumName] |
/// | `Instant`, `LocalDate`, `Duration` | ISO 8601 text |
/// | `Path` | text |
/// | `@Nullable`, `Optional` | the value or null |
///
/// Unknown fields are rejected: a mistyped option that is quietly ignored is how volumes get the
/// wrong size. Input never names a class: `type` only selects among the permitted subtypes.
/// Thread-safe.
public final class JsonRecordMapper {
  /// The discriminator field for subtypes of a sealed interface.
  public static final String TYPE = "type";

  private static final Instant MIN_INSTANT = Instant.parse("0001-01-01T00:00:00Z");
  private static final Instant MAX_INSTANT = Instant.parse("9999-12-31T00:00:00Z");

  private JsonRecordMapper() {}

  /// Converts a value to a JSON tree.
  public static @Nullable Object toTree(@Nullable Object value) {
    return JsonMappers.CLIENT.convertValue(value, Object.class);
  }

  /// Converts a record to a mutable map of its fields.
  @SuppressWarnings("unchecked") // the keys of a JSON object are strings
  public static Map<String, @Nullable Object> fields(Record item) {
    return (Map<String, @Nullable Object>) JsonMappers.CLIENT.convertValue(item, Object.class);
  }

  /// Binds client input to a record or a sealed interface. Omitted [optional][JsonTypes#isOptional]
  /// fields become null or empty.
  ///
  /// @throws InvalidJsonException if a field is missing, unknown or of the wrong type
  public static <T> T fromTree(@Nullable Object tree, Class<T> type) throws InvalidJsonException {
    return bind(tree, type, JsonMappers.CLIENT.readerFor(type));
  }

  /// Like [#fromTree], but skips unknown fields, which a later release may have written.
  ///
  /// @throws InvalidJsonException if a field is missing or of the wrong type
  public static <T> T fromTreeOfAnyRelease(@Nullable Object tree, Class<T> type)
      throws InvalidJsonException {
    var reader = JsonMappers.CLIENT.readerFor(type);
    return bind(tree, type, reader.without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES));
  }

  /// Like [#fromTree], for an array.
  ///
  /// @throws InvalidJsonException if the tree is not an array or an item is invalid
  public static <T> List<T> listFromTree(@Nullable Object tree, Class<T> type)
      throws InvalidJsonException {
    if (!(tree instanceof List<?> items)) {
      throw new InvalidJsonException(
          "expected a JSON array, not " + BindingFailure.describeValue(tree));
    }
    var list = new ArrayList<T>(items.size());
    for (var item : items) {
      list.add(fromTree(item, type));
    }
    return list;
  }

  /// Binds data that Lumeo itself has stored. Every field that is always written is required: a
  /// journal that has lost a list of preconditions is damaged, and must not be read as having none.
  ///
  /// @param typeArguments those of a generic record
  /// @throws InvalidJsonException if a field is missing, unknown or of the wrong type
  public static <T> T fromStoredTree(
      @Nullable Object tree, Class<T> type, Class<?>... typeArguments) throws InvalidJsonException {
    var types = JsonMappers.STORED.getTypeFactory();
    return bind(
        tree,
        type,
        JsonMappers.STORED.readerFor(types.constructParametricType(type, typeArguments)));
  }

  private static <T> T bind(@Nullable Object tree, Class<T> type, ObjectReader reader)
      throws InvalidJsonException {
    if (!(tree instanceof Map<?, ?> fields)) {
      throw new InvalidJsonException(
          "expected a JSON object, not " + BindingFailure.describeValue(tree));
    }
    try {
      return type.cast(reader.readValue(JsonMappers.CLIENT.writeValueIntoBuffer(fields)));
    } catch (JacksonException failure) {
      throw BindingFailure.describe(
          failure,
          fields,
          type,
          reader.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES));
    }
  }

  /// The external name of an enum constant: `OUT_OF_DATA_SPACE` is `out-of-data-space`.
  public static String enumName(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /// Parses an instant. Years of more than four digits are rejected, because they cannot be stored
  /// or used in calculations.
  ///
  /// @param name describes the value in the message: `field 'until'`
  /// @throws InvalidJsonException if the text is malformed or out of range
  public static Instant parseInstant(String name, String text) throws InvalidJsonException {
    try {
      return boundedInstant(text);
    } catch (DateTimeException _) {
      throw BindingFailure.malformed(name, text, Instant.class);
    }
  }

  static Instant boundedInstant(String text) {
    var instant = Instant.parse(text);
    if (instant.isBefore(MIN_INSTANT) || instant.isAfter(MAX_INSTANT)) {
      throw new DateTimeException(text + " is out of range");
    }
    return instant;
  }
}
