package io.lumeo.common.json;

import io.lumeo.common.json.RecordType.Component;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.UnknownValue;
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

/// The deserializer of [Records]: converts a JSON tree to a value of a declared type.
///
/// @param stored whether Lumeo wrote the tree: then no field may be missing, and a number may be
///     NaN or infinite
/// @param typeArgument the actual type for the type parameter of a generic record
public record RecordReader(boolean stored, Class<?> typeArgument) {
  static final RecordReader LENIENT = new RecordReader(false, Object.class);

  /// JSON has no such numbers, so they are written as strings.
  private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");

  // Cached, because the JDK recomputes these on every call and masters need them for every command.

  private static final Map<Class<?>, List<Class<?>>> SUBTYPES = new ConcurrentHashMap<>();
  private static final Map<RecordComponent, Boolean> NULLABLE = new ConcurrentHashMap<>();
  private static final Map<Class<?>, Map<String, Object>> CONSTANTS = new ConcurrentHashMap<>();

  /// Reads a record, or the subtype of a sealed interface that the tree selects.
  ///
  /// @throws InvalidJson if a field is missing, unknown or invalid
  public Object object(@Nullable Object tree, Class<?> declared) throws InvalidJson {
    if (!(tree instanceof Map<?, ?> fields)) {
      throw new InvalidJson("expected a JSON object, not " + kind(tree));
    }
    var type = RecordType.of(declared.isSealed() ? subtype(fields, declared) : declared);
    var components = type.inOrder();
    var arguments = new @Nullable Object[components.size()];
    int known = 0;
    for (int i = 0; i < arguments.length; i++) {
      var given = fields.get(components.get(i).name());
      arguments[i] = given;
      known += given != null || fields.containsKey(components.get(i).name()) ? 1 : 0;
    }
    if (known < fields.size()) {
      refuseUnknown(fields, type);
    }
    for (int i = 0; i < arguments.length; i++) {
      arguments[i] = argument(fields, components.get(i), arguments[i]);
    }
    try {
      return type.construct(arguments);
    } catch (IllegalArgumentException refused) {
      throw new InvalidJson(String.valueOf(refused.getMessage()));
    }
  }

  private static Class<?> subtype(Map<?, ?> fields, Class<?> sealed) throws InvalidJson {
    var name = fields.get(Records.TYPE);
    if (name == null) {
      throw missing(Records.TYPE);
    }
    var known = new ArrayList<String>();
    for (var subtype : SUBTYPES.computeIfAbsent(sealed, Records::subtypes)) {
      known.add(Records.typeName(subtype).orElseThrow());
      if (known.getLast().equals(name)) {
        return subtype;
      }
    }
    throw new InvalidJson(
        "unknown type '%s'; expected one of %s".formatted(name, String.join(", ", known)));
  }

  private static void refuseUnknown(Map<?, ?> fields, RecordType type) throws InvalidJson {
    var known = type.components().keySet();
    for (var name : fields.keySet()) {
      if (Records.TYPE.equals(name) && type.typeName().isPresent()) {
        oneOf("field 'type'", fields.get(name), Map.of(type.typeName().get(), type));
      } else if (!known.contains(name)) {
        throw new InvalidJson(
            "unknown field '%s'; expected one of %s".formatted(name, String.join(", ", known)));
      }
    }
  }

  private @Nullable Object argument(Map<?, ?> fields, Component component, @Nullable Object tree)
      throws InvalidJson {
    if (tree != null) {
      return value(component.label(), tree, component.type());
    }
    var declaration = component.declaration();
    if (NULLABLE.computeIfAbsent(declaration, Records::isNullable)
        && (!stored || fields.containsKey(component.name()))) {
      return declaration.getType() == Optional.class ? Optional.empty() : null;
    }
    if (stored || !Records.mayBeLeftOut(declaration)) {
      throw missing(component.name());
    }
    return value(component.label(), List.of(), component.type());
  }

  /// @param what describes the value in messages: `field 'tags'`
  private Object value(String what, @Nullable Object tree, Type type) throws InvalidJson {
    if ((type == String.class && tree instanceof String)
        || (type == long.class && tree instanceof Long)
        || (type == boolean.class && tree instanceof Boolean)) {
      return tree; // the common case
    }
    var raw = raw(type);
    if (raw == Optional.class) {
      return Optional.of(value(what, tree, typeArgument(type, 0)));
    }
    Object value =
        switch (tree) {
          case null -> null;
          case Object any when raw == Object.class -> any;
          case Map<?, ?> _ when raw.isRecord() || (raw.isSealed() && raw.isInterface()) ->
              object(tree, raw);
          case Map<?, ?> map when Map.class.isAssignableFrom(raw) -> map(what, map, type);
          case List<?> list when Collection.class.isAssignableFrom(raw) -> items(what, list, type);
          case String text -> parse(what, text, raw);
          case Number number -> number(number, raw);
          case Boolean truth when raw == boolean.class || raw == Boolean.class -> truth;
          // An object that the transport sent out of band, such as bulk data.
          default -> raw.isInstance(tree) ? tree : null;
        };
    if (value == null) {
      throw new InvalidJson("%s must be %s, not %s".formatted(what, wanted(type), kind(tree)));
    }
    return value;
  }

  private Object map(String what, Map<?, ?> tree, Type type) throws InvalidJson {
    Map<String, Object> map =
        raw(type) == SortedMap.class ? new TreeMap<>() : new LinkedHashMap<>();
    var each = "a value of " + what;
    var valueType = typeArgument(type, 1);
    for (var entry : tree.entrySet()) {
      map.put(String.valueOf(entry.getKey()), value(each, entry.getValue(), valueType));
    }
    return map instanceof SortedMap<String, Object> sorted
        ? Collections.unmodifiableSortedMap(sorted)
        : Collections.unmodifiableMap(map);
  }

  private Object items(String what, List<?> tree, Type type) throws InvalidJson {
    var items = new ArrayList<Object>(tree.size());
    var each = "an item of " + what;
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
  private @Nullable Object parse(String what, String text, Class<?> type) throws InvalidJson {
    if (type == String.class) {
      return text;
    } else if (type.isEnum()) {
      var constants = CONSTANTS.computeIfAbsent(type, RecordReader::constants);
      return oneOf(
          what, constants.containsKey(text) ? text : unknownValue(type).orElse(text), constants);
    } else if (type == Instant.class) {
      return Records.instant(what, text);
    } else if (type == LocalDate.class) {
      return parse(what, text, "a date such as 2026-01-31", LocalDate::parse);
    } else if (type == Duration.class) {
      return parse(what, text, "a duration such as PT1H30M", Duration::parse);
    } else if (type == Path.class) {
      return parse(what, text, "a path", Path::of);
    }
    return stored && NOT_FINITE.contains(text) ? number(Double.valueOf(text), type) : null;
  }

  private static Object parse(String what, String text, String form, Function<String, ?> parser)
      throws InvalidJson {
    try {
      return parser.apply(text);
    } catch (DateTimeParseException | InvalidPathException _) {
      throw new InvalidJson("%s must be %s, not '%s'".formatted(what, form, text));
    }
  }

  /// Null if the type cannot hold the number.
  private static @Nullable Object number(Number number, Class<?> type) {
    return switch (number) {
      case Number any when type == double.class || type == Double.class -> any.doubleValue();
      case Long whole when type == long.class || type == Long.class -> whole;
      case Long whole
          when (type == int.class || type == Integer.class) && whole == whole.intValue() ->
          whole.intValue();
      case Long whole when type == BigInteger.class -> BigInteger.valueOf(whole);
      case BigInteger large when type == BigInteger.class -> large;
      default -> null;
    };
  }

  /// The JSON name of the constant that replaces unknown ones, if the enum has one.
  private static Optional<String> unknownValue(Class<?> type) {
    return Stream.of(type.getFields())
        .filter(field -> field.isAnnotationPresent(UnknownValue.class))
        .map(field -> field.getName().toLowerCase(Locale.ROOT).replace('_', '-'))
        .findFirst();
  }

  /// The constants by JSON name, in declaration order.
  private static Map<String, Object> constants(Class<?> type) {
    var constants = new LinkedHashMap<String, Object>();
    for (var constant : type.getEnumConstants()) {
      constants.put(Records.word((Enum<?>) constant), constant);
    }
    return constants;
  }

  private static Object oneOf(String what, @Nullable Object given, Map<String, Object> choices)
      throws InvalidJson {
    var choice = given == null ? null : choices.get(given);
    if (choice == null) {
      var words = String.join(", ", choices.keySet());
      throw new InvalidJson("%s must be one of %s, not '%s'".formatted(what, words, given));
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

  private static InvalidJson missing(String name) {
    return new InvalidJson("field '" + name + "' is missing", Remedy.manual("specify it"));
  }

  private String wanted(Type declared) {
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

  static String kind(@Nullable Object tree) {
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
