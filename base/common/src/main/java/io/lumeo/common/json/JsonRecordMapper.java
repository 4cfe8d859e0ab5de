package io.lumeo.common.json;

import io.lumeo.problem.SerializationProxy;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The object mapper: binds records to and from the trees of [Json], by reflection. Journals,
/// stored state, API bodies and command output all use it, so a new record needs no mapping code.
///
/// | Java | JSON |
/// | --- | --- |
/// | record | an object with a field for each component |
/// | record of a sealed interface | the same, with `"type": "extend-volume"` first |
/// | a type with a [SerializationProxy] | that record |
/// | [Flatten] component | its fields, in the enclosing object |
/// | component with [JsonFields] | the fields of its [SerializationProxy], in the enclosing object |
/// | enum | its [#enumName] |
/// | `Instant`, `LocalDate`, `Duration` | ISO 8601 text |
/// | `Path` | text |
/// | `List`, `Set`, `SortedSet` | an array |
/// | `Map`, `SortedMap`, with string keys | an object |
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

  private static final ClassValue<Class<?>> SERIALIZED_TYPES =
      new ClassValue<>() {
        @Override
        protected Class<?> computeValue(Class<?> type) {
          return typeArgument(type, SerializationProxy.Source.class);
        }
      };

  private JsonRecordMapper() {}

  /// Converts a value to a JSON tree.
  public static @Nullable Object toTree(@Nullable Object value) {
    return switch (value) {
      case null -> null;
      case String _, Number _, Boolean _ -> value;
      case SerializationProxy.Source<?> source -> fields(source.toProxy());
      case Record item -> fields(item);
      case Map<?, ?> map -> {
        var tree = new LinkedHashMap<String, @Nullable Object>();
        map.forEach((name, item) -> tree.put(name.toString(), toTree(item)));
        yield tree;
      }
      case Collection<?> items ->
          items.isEmpty() ? List.of() : items.stream().map(JsonRecordMapper::toTree).toList();
      case Optional<?> optional -> optional.isPresent() ? toTree(optional.get()) : null;
      case Enum<?> constant -> enumName(constant);
      case Instant instant -> instant.toString();
      case LocalDate _, Duration _, Path _ -> value.toString();
      default -> value;
    };
  }

  /// Converts a record to a mutable map of its fields.
  public static Map<String, @Nullable Object> fields(Record item) {
    var type = RecordReflectionCache.of(item.getClass());
    var tree = new LinkedHashMap<String, @Nullable Object>();
    type.typeName().ifPresent(name -> tree.put(TYPE, name));
    for (var component : type.componentList()) {
      var factory = component.formFactory();
      if (factory != null) {
        tree.putAll(fields(component.formIn(item, factory)));
        continue;
      }
      var value = component.valueIn(item);
      if (component.isFlattened()) {
        tree.putAll(fields((Record) Objects.requireNonNull(value)));
      } else if (value != null || !component.declaration().isAnnotationPresent(OmitIfNull.class)) {
        tree.put(component.name(), toTree(value));
      }
    }
    return tree;
  }

  /// Binds client input to a record or a sealed interface. Omitted [optional][#isOptional] fields
  /// become null or empty.
  ///
  /// @throws InvalidJsonException if a field is missing, unknown or of the wrong type
  public static <T> T fromTree(@Nullable Object tree, Class<T> type) throws InvalidJsonException {
    return type.cast(JsonRecordReader.LENIENT.readObject(tree, type));
  }

  /// Like [#fromTree], but skips unknown fields, which a later release may have written.
  ///
  /// @throws InvalidJsonException if a field is missing or of the wrong type
  public static <T> T fromTreeOfAnyRelease(@Nullable Object tree, Class<T> type)
      throws InvalidJsonException {
    return type.cast(new JsonRecordReader(false, Object.class, true).readObject(tree, type));
  }

  /// Like [#fromTree], for an array.
  ///
  /// @throws InvalidJsonException if the tree is not an array or an item is invalid
  public static <T> List<T> listFromTree(@Nullable Object tree, Class<T> type)
      throws InvalidJsonException {
    if (!(tree instanceof List<?> items)) {
      throw new InvalidJsonException(
          "expected a JSON array, not " + JsonRecordReader.describeValue(tree));
    }
    var list = new ArrayList<T>(items.size());
    for (var item : items) {
      list.add(fromTree(item, type));
    }
    return list;
  }

  /// Binds data that Lumeo itself has stored. Every field is required: a journal that has lost a
  /// list of preconditions is damaged, and must not be read as having none.
  ///
  /// @throws InvalidJsonException if a field is missing, unknown or of the wrong type
  public static <T> T fromStoredTree(@Nullable Object tree, Class<T> type)
      throws InvalidJsonException {
    return type.cast(new JsonRecordReader(true, Object.class).readObject(tree, type));
  }

  /// Creates a record from a value for each of its components.
  ///
  /// @throws IllegalArgumentException if a value is of another type, or the record refuses it
  public static <T extends Record> T create(
      Class<T> type, Function<RecordComponent, @Nullable Object> values) {
    var shape = RecordReflectionCache.of(type);
    return type.cast(
        shape.construct(
            shape.components().values().stream()
                .map(part -> values.apply(part.declaration()))
                .toArray()));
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
      var instant = Instant.parse(text);
      if (!instant.isBefore(MIN_INSTANT) && !instant.isAfter(MAX_INSTANT)) {
        return instant;
      }
    } catch (DateTimeException _) {
      // Rejected below with the same message.
    }
    throw new InvalidJsonException(
        "%s must be a time such as 2026-01-31T12:00:00Z, not '%s'".formatted(name, text));
  }

  // Introspection for schema generators, such as OpenAPI

  /// The type whose structure a type has in JSON: its [SerializationProxy], or itself.
  public static Class<?> serializedType(Class<?> type) {
    return SERIALIZED_TYPES.get(type);
  }

  /// The name of a type in schemas. A [SerializationProxy] has that of its value's type.
  public static String schemaName(Class<?> type) {
    return typeArgument(type, SerializationProxy.class).getSimpleName();
  }

  /// The records that a sealed interface permits, also through sealed interfaces below it.
  public static List<Class<?>> subtypes(Class<?> sealed) {
    var records = new ArrayList<Class<?>>();
    for (var permitted : sealed.getPermittedSubclasses()) {
      records.addAll(permitted.isSealed() ? subtypes(permitted) : List.of(permitted));
    }
    return records;
  }

  /// The [#subtypes] of a sealed interface, followed by its [FormerSubtypes].
  public static List<Class<?>> readableSubtypes(Class<?> sealed) {
    var all = new ArrayList<>(subtypes(sealed));
    var former = sealed.getAnnotation(FormerSubtypes.class);
    if (former != null) {
      all.addAll(subtypes(former.value()));
    }
    return all;
  }

  /// The components that become the fields of a record's object, with those that have [Flatten] or
  /// [JsonFields] replaced by their own.
  public static List<RecordComponent> fieldComponents(Class<?> record) {
    var all = new ArrayList<RecordComponent>();
    for (var component : record.getRecordComponents()) {
      var form = component.getAnnotation(JsonFields.class);
      if (form != null) {
        all.addAll(fieldComponents(form.value()));
      } else if (component.isAnnotationPresent(Flatten.class)) {
        all.addAll(fieldComponents(component.getType()));
      } else {
        all.add(component);
      }
    }
    return all;
  }

  /// The value of [#TYPE] for a record; empty if it implements no sealed interface.
  public static Optional<String> typeName(Class<?> record) {
    return RecordReflectionCache.of(record).typeName();
  }

  /// Whether the field may be null in JSON.
  public static boolean isNullable(RecordComponent component) {
    return component.getType() == Optional.class
        || component.getAnnotatedType().isAnnotationPresent(Nullable.class);
  }

  /// Whether a client may omit the field.
  public static boolean isOptional(RecordComponent component) {
    return isNullable(component) || Collection.class.isAssignableFrom(component.getType());
  }

  /// The argument with which `type` implements a generic interface; `type` if it does not.
  private static Class<?> typeArgument(Class<?> type, Class<?> generic) {
    for (var implemented : type.getGenericInterfaces()) {
      if (implemented instanceof ParameterizedType it && it.getRawType() == generic) {
        return (Class<?>) it.getActualTypeArguments()[0];
      }
    }
    return type;
  }
}
