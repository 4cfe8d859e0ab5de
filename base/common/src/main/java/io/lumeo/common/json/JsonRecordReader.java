package io.lumeo.common.json;

import io.lumeo.common.json.RecordReflectionCache.Component;
import io.lumeo.problem.EnumFallback;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.SerializationProxy;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.math.BigInteger;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The deserializer of [JsonRecordMapper]: converts a JSON tree to a value of a declared type.
///
/// @param stored whether Lumeo wrote the tree: then only an [OmitIfNull] field may be missing, and
///   a number may be NaN or infinite
/// @param typeArgument the actual type for the type parameter of a generic record
/// @param ignoresUnknown whether to skip unknown fields instead of rejecting them
public record JsonRecordReader(boolean stored, Class<?> typeArgument, boolean ignoresUnknown) {
  static final JsonRecordReader LENIENT = new JsonRecordReader(false, Object.class);

  /// JSON has no such numbers, so they are written as strings.
  private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");

  // Cached, because the JDK recomputes these on every call and masters need them for every command.

  private static final Map<Class<?>, List<Class<?>>> SUBTYPES = new ConcurrentHashMap<>();
  private static final Map<RecordComponent, Boolean> NULLABLE = new ConcurrentHashMap<>();
  private static final Map<Class<?>, Map<String, Object>> CONSTANTS = new ConcurrentHashMap<>();

  /// A reader that rejects unknown fields.
  public JsonRecordReader(boolean stored, Class<?> typeArgument) {
    this(stored, typeArgument, false);
  }

  /// Reads a record, or the subtype of a sealed interface that the tree selects.
  ///
  /// @throws InvalidJsonException if a field is missing, unknown or invalid
  public Object readObject(@Nullable Object tree, Class<?> declared) throws InvalidJsonException {
    if (!(tree instanceof Map<?, ?> fields)) {
      throw new InvalidJsonException("expected a JSON object, not " + describeValue(tree));
    }
    var serialized = JsonRecordMapper.serializedType(declared);
    var type =
        RecordReflectionCache.of(serialized.isSealed() ? subtype(fields, serialized) : serialized);
    int known = 0;
    for (var name : type.fieldNames()) {
      known += fields.containsKey(name) ? 1 : 0;
    }
    if (known < fields.size() && !ignoresUnknown) {
      rejectUnknownFields(fields, type);
    }
    try {
      var record = construct(fields, type);
      return declared.isInstance(record) ? record : resolve(record);
    } catch (IllegalArgumentException refused) {
      throw new InvalidJsonException(String.valueOf(refused.getMessage()));
    }
  }

  private static Object resolve(Object proxy) {
    return ((SerializationProxy<?>) proxy).resolve();
  }

  private Object construct(Map<?, ?> fields, RecordReflectionCache type)
      throws InvalidJsonException {
    var components = type.componentList();
    var arguments = new @Nullable Object[components.size()];
    for (int i = 0; i < arguments.length; i++) {
      var component = components.get(i);
      var factory = component.formFactory();
      arguments[i] =
          factory == null
              ? argument(fields, component, fields.get(component.name()))
              : resolve(construct(fields, RecordReflectionCache.of(factory.getDeclaringClass())));
    }
    return type.construct(arguments);
  }

  private static Class<?> subtype(Map<?, ?> fields, Class<?> sealed) throws InvalidJsonException {
    var name = fields.get(JsonRecordMapper.TYPE);
    if (name == null) {
      throw missing(JsonRecordMapper.TYPE);
    }
    var known = new ArrayList<String>();
    for (var subtype : SUBTYPES.computeIfAbsent(sealed, JsonRecordMapper::readableSubtypes)) {
      known.add(JsonRecordMapper.typeName(subtype).orElseThrow());
      if (known.getLast().equals(name)) {
        return subtype;
      }
    }
    throw new InvalidJsonException(
        "unknown type '%s'; expected one of %s".formatted(name, String.join(", ", known)));
  }

  private static void rejectUnknownFields(Map<?, ?> fields, RecordReflectionCache type)
      throws InvalidJsonException {
    var known = type.fieldNames();
    for (var name : fields.keySet()) {
      if (JsonRecordMapper.TYPE.equals(name) && type.typeName().isPresent()) {
        oneOf("field 'type'", fields.get(name), Map.of(type.typeName().get(), type));
      } else if (!known.contains(name)) {
        throw new InvalidJsonException(
            "unknown field '%s'; expected one of %s".formatted(name, String.join(", ", known)));
      }
    }
  }

  private @Nullable Object argument(Map<?, ?> fields, Component component, @Nullable Object tree)
      throws InvalidJsonException {
    if (tree != null) {
      return value(component.label(), tree, component.type());
    }
    var declaration = component.declaration();
    if (NULLABLE.computeIfAbsent(declaration, JsonRecordMapper::isNullable)
        && (!stored
            || fields.containsKey(component.name())
            || declaration.isAnnotationPresent(OmitIfNull.class))) {
      return declaration.getType() == Optional.class ? Optional.empty() : null;
    }
    if (stored || !JsonRecordMapper.isOptional(declaration)) {
      throw missing(component.name());
    }
    return value(component.label(), List.of(), component.type());
  }

  /// @param label describes the value in messages: `field 'tags'`
  private Object value(String label, @Nullable Object tree, Type type) throws InvalidJsonException {
    if ((type == String.class && tree instanceof String)
        || (type == long.class && tree instanceof Long)
        || (type == boolean.class && tree instanceof Boolean)) {
      return tree; // the common case
    }
    var raw = raw(type);
    if (raw == Optional.class) {
      return Optional.of(value(label, tree, typeArgument(type, 0)));
    }
    Object value =
        switch (tree) {
          case null -> null;
          case Object any when raw == Object.class -> any;
          case Map<?, ?> _ when raw.isRecord() || (raw.isSealed() && raw.isInterface()) ->
              readObject(tree, raw);
          case Map<?, ?> map when Map.class.isAssignableFrom(raw) -> map(label, map, type);
          case List<?> list when Collection.class.isAssignableFrom(raw) -> items(label, list, type);
          case String text -> parse(label, text, raw);
          case Number number -> number(number, raw);
          case Boolean bool when raw == boolean.class || raw == Boolean.class -> bool;
          // An object that the transport sent out of band, such as bulk data.
          default -> raw.isInstance(tree) ? tree : null;
        };
    if (value == null) {
      throw new InvalidJsonException(
          "%s must be %s, not %s".formatted(label, describeType(type), describeValue(tree)));
    }
    return value;
  }

  private Object map(String label, Map<?, ?> tree, Type type) throws InvalidJsonException {
    Map<String, Object> map =
        raw(type) == SortedMap.class ? new TreeMap<>() : new LinkedHashMap<>();
    var each = "a value of " + label;
    var valueType = typeArgument(type, 1);
    for (var entry : tree.entrySet()) {
      map.put(String.valueOf(entry.getKey()), value(each, entry.getValue(), valueType));
    }
    return map instanceof SortedMap<String, Object> sorted
        ? Collections.unmodifiableSortedMap(sorted)
        : Collections.unmodifiableMap(map);
  }

  private Object items(String label, List<?> tree, Type type) throws InvalidJsonException {
    var items = new ArrayList<Object>(tree.size());
    var each = "an item of " + label;
    var itemType = typeArgument(type, 0);
    for (var item : tree) {
      items.add(value(each, item, itemType));
    }
    var raw = raw(type);
    if (raw == SortedSet.class) {
      return Collections.unmodifiableSortedSet(new TreeSet<>(items));
    }
    return raw == Set.class
        ? Collections.unmodifiableSet(new LinkedHashSet<>(items))
        : List.copyOf(items);
  }

  /// Null if the type is not written as a string.
  private @Nullable Object parse(String label, String text, Class<?> type)
      throws InvalidJsonException {
    if (type == String.class) {
      return text;
    } else if (type.isEnum()) {
      var constants = CONSTANTS.computeIfAbsent(type, JsonRecordReader::constants);
      return oneOf(
          label, constants.containsKey(text) ? text : unknownValue(type).orElse(text), constants);
    } else if (type == Instant.class) {
      return JsonRecordMapper.parseInstant(label, text);
    } else if (type == LocalDate.class) {
      return parse(label, text, "a date such as 2026-01-31", LocalDate::parse);
    } else if (type == Duration.class) {
      return parse(label, text, "a duration such as PT1H30M", Duration::parse);
    } else if (type == Path.class) {
      return parse(label, text, "a path", Path::of);
    }
    return stored && NOT_FINITE.contains(text) ? number(Double.valueOf(text), type) : null;
  }

  private static Object parse(
      String label, String text, String expected, Function<String, ?> parser)
      throws InvalidJsonException {
    try {
      return parser.apply(text);
    } catch (DateTimeParseException | InvalidPathException _) {
      throw new InvalidJsonException("%s must be %s, not '%s'".formatted(label, expected, text));
    }
  }

  /// Null if the type cannot hold the number.
  private static @Nullable Object number(Number number, Class<?> type) {
    return switch (number) {
      case Number any when type == double.class || type == Double.class -> any.doubleValue();
      case Long integer when type == long.class || type == Long.class -> integer;
      case Long integer
          when (type == int.class || type == Integer.class) && integer == integer.intValue() ->
          integer.intValue();
      case Long integer when type == BigInteger.class -> BigInteger.valueOf(integer);
      case BigInteger large when type == BigInteger.class -> large;
      default -> null;
    };
  }

  /// The JSON name of the constant that replaces unknown ones, if the enum has one.
  private static Optional<String> unknownValue(Class<?> type) {
    return Stream.of(type.getFields())
        .filter(field -> field.isAnnotationPresent(EnumFallback.class))
        .map(field -> field.getName().toLowerCase(Locale.ROOT).replace('_', '-'))
        .findFirst();
  }

  /// The constants by JSON name, in declaration order.
  private static Map<String, Object> constants(Class<?> type) {
    var constants = new LinkedHashMap<String, Object>();
    for (var constant : type.getEnumConstants()) {
      constants.put(JsonRecordMapper.enumName((Enum<?>) constant), constant);
    }
    return constants;
  }

  private static Object oneOf(String label, @Nullable Object given, Map<String, Object> choices)
      throws InvalidJsonException {
    var choice = given == null ? null : choices.get(given);
    if (choice == null) {
      var allowed = String.join(", ", choices.keySet());
      throw new InvalidJsonException(
          "%s must be one of %s, not '%s'".formatted(label, allowed, given));
    }
    return choice;
  }

  private Class<?> raw(Type type) {
    return switch (type) {
      case Class<?> plain -> plain;
      case ParameterizedType generic -> (Class<?>) generic.getRawType();
      case TypeVariable<?> _ -> typeArgument;
      default -> throw new IllegalStateException(type + " cannot be read from JSON");
    };
  }

  private static Type typeArgument(Type type, int index) {
    return ((ParameterizedType) type).getActualTypeArguments()[index];
  }

  // Messages

  private static InvalidJsonException missing(String name) {
    return new InvalidJsonException("field '" + name + "' is missing", Remedy.manual("specify it"));
  }

  private String describeType(Type declared) {
    var type = raw(declared);
    if (Collection.class.isAssignableFrom(type)) {
      return raw(typeArgument(declared, 0)) == String.class ? "an array of strings" : "an array";
    } else if (type == boolean.class || type == Boolean.class) {
      return "true or false";
    } else if (type == double.class || type == Double.class) {
      return "a number";
    } else if (type.isPrimitive() || Number.class.isAssignableFrom(type)) {
      return "an integer";
    }
    return type.isRecord() || (type.isInterface() && type != Path.class) ? "an object" : "a string";
  }

  static String describeValue(@Nullable Object tree) {
    return switch (tree) {
      case null -> "null";
      case Map<?, ?> _ -> "an object";
      case List<?> _ -> "an array";
      case String _ -> "a string";
      case Boolean _ -> "true or false";
      case Long _ -> "an integer";
      case BigInteger _ -> "a number that large";
      case Number _ -> "a fraction";
      default -> tree.getClass().getSimpleName();
    };
  }
}
