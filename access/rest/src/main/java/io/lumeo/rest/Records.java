package io.lumeo.rest;

import io.lumeo.block.StorageException;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.format.DateTimeParseException;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Records to and from trees: a component's name is the field's name, so what REST says, what the
/// command prints and what the code calls it are one word.
///
/// A component must be present unless it is `@Nullable` or a list (then empty). Fields that the
/// record does not know are refused by name: a mistyped option that is quietly ignored is how
/// volumes get the wrong size.
public final class Records {
  private static final Instant EARLIEST = Instant.parse("0001-01-01T00:00:00Z");
  private static final Instant LATEST = Instant.parse("9999-12-31T00:00:00Z");

  /// How the components of a record are read. The JDK makes new accessors whenever it is asked for
  /// them, which takes longer than all the rest of writing a long list.
  private static final ClassValue<Map<String, Method>> ACCESSORS =
      new ClassValue<>() {
        @Override
        protected Map<String, Method> computeValue(Class<?> type) {
          var accessors = new LinkedHashMap<String, Method>();
          for (var component : type.getRecordComponents()) {
            accessors.put(component.getName(), component.getAccessor());
          }
          return Collections.unmodifiableMap(accessors);
        }
      };

  private static final ClassValue<Making> MAKING =
      new ClassValue<>() {
        @Override
        protected Making computeValue(Class<?> type) {
          return Making.of(type);
        }
      };

  private Records() {}

  /// What it takes to make a record.
  private record Making(
      List<RecordComponent> components, Set<String> nullable, Constructor<?> constructor) {
    static Making of(Class<?> type) {
      var components = List.of(type.getRecordComponents());
      var types = components.stream().map(RecordComponent::getType).toArray(Class<?>[]::new);
      try {
        return new Making(
            components,
            components.stream()
                .filter(Records::isNullable)
                .map(RecordComponent::getName)
                .collect(Collectors.toSet()),
            type.getDeclaredConstructor(types));
      } catch (NoSuchMethodException e) {
        throw new IllegalStateException(type + " is not a record", e);
      }
    }
  }

  /// The tree of a value: records become maps in the order of their components, enum constants
  /// their names in lower case with hyphens, instants ISO text.
  public static @Nullable Object toTree(@Nullable Object value) {
    return switch (value) {
      case null -> null;
      case Record item -> fields(item);
      case Map<?, ?> map -> {
        var tree = new LinkedHashMap<String, @Nullable Object>();
        map.forEach((name, item) -> tree.put(name.toString(), toTree(item)));
        yield tree;
      }
      case Collection<?> items -> items.stream().map(Records::toTree).toList();
      case Enum<?> constant -> word(constant);
      case Instant instant -> instant.toString();
      case LocalDate date -> date.toString();
      case Duration time -> time.toString();
      default -> value;
    };
  }

  /// How an enum constant is written everywhere: `OUT_OF_DATA_SPACE` is `out-of-data-space`.
  public static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static Map<String, @Nullable Object> fields(Record item) {
    var tree = new LinkedHashMap<String, @Nullable Object>();
    ACCESSORS
        .get(item.getClass())
        .forEach((name, accessor) -> {
          try {
            tree.put(name, toTree(accessor.invoke(item)));
          } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(accessor + " of a public record cannot be called", e);
          }
        });
    return tree;
  }

  /// Makes a record from what was received.
  ///
  /// @throws StorageException.InvalidArgument naming the field that is missing, unknown or of the
  ///   wrong type
  public static <T extends Record> T fromTree(@Nullable Object tree, Class<T> type)
      throws StorageException {
    if (!(tree instanceof Map<?, ?> map)) {
      throw new StorageException.InvalidArgument("a JSON object is wanted, not " + kind(tree));
    }
    var making = MAKING.get(type);
    refuseUnknown(map, making.components());
    var arguments = new @Nullable Object[making.components().size()];
    for (int i = 0; i < arguments.length; i++) {
      arguments[i] = argument(map, making.components().get(i), making.nullable());
    }
    return type.cast(construct(making.constructor(), arguments));
  }

  /// Makes a list of records from what was received.
  public static <T extends Record> List<T> listFromTree(@Nullable Object tree, Class<T> type)
      throws StorageException {
    if (!(tree instanceof List<?> items)) {
      throw new StorageException.InvalidArgument("a JSON array is wanted, not " + kind(tree));
    }
    var list = new java.util.ArrayList<T>(items.size());
    for (var item : items) {
      list.add(fromTree(item, type));
    }
    return list;
  }

  private static void refuseUnknown(Map<?, ?> map, List<RecordComponent> components)
      throws StorageException {
    var known = components.stream().map(RecordComponent::getName).toList();
    for (var name : map.keySet()) {
      if (!known.contains(name)) {
        throw new StorageException.InvalidArgument(
            "field '%s' is not known; known are %s".formatted(name, String.join(", ", known)));
      }
    }
  }

  static boolean isNullable(RecordComponent component) {
    return component.getAnnotatedType().isAnnotationPresent(Nullable.class);
  }

  /// Whether a record can be made without this field.
  static boolean mayBeLeftOut(RecordComponent component) {
    return isNullable(component) || List.class.isAssignableFrom(component.getType());
  }

  private static @Nullable Object argument(
      Map<?, ?> map, RecordComponent component, Set<String> nullable) throws StorageException {
    var value = map.get(component.getName());
    if (value != null) {
      return convert(component, value);
    }
    if (nullable.contains(component.getName())) {
      return null;
    }
    if (List.class.isAssignableFrom(component.getType())) {
      return List.of();
    }
    throw new StorageException.InvalidArgument(
        "field '" + component.getName() + "' is missing; give it");
  }

  private static Object convert(RecordComponent component, Object value) throws StorageException {
    var type = component.getType();
    if (type == Object.class || (type == String.class && value instanceof String)) {
      return value;
    }
    if ((type == long.class || type == Long.class) && value instanceof Long) {
      return value;
    }
    if (type == BigInteger.class && value instanceof BigInteger) {
      return value;
    }
    if (type == BigInteger.class && value instanceof Long number) {
      return BigInteger.valueOf(number);
    }
    if ((type == int.class || type == Integer.class) && value instanceof Long number) {
      if (number == number.intValue()) {
        return number.intValue();
      }
    }
    if ((type == boolean.class || type == Boolean.class) && value instanceof Boolean) {
      return value;
    }
    if ((type == double.class || type == Double.class) && value instanceof Number number) {
      return number.doubleValue();
    }
    if (type == Instant.class && value instanceof String text) {
      return instant(component, text);
    }
    if (type == LocalDate.class && value instanceof String text) {
      return date(component, text);
    }
    if (type.isEnum() && value instanceof String text) {
      return constant(component, text);
    }
    if (type.isRecord() && value instanceof Map<?, ?>) {
      return fromTree(value, type.asSubclass(Record.class));
    }
    if (List.class.isAssignableFrom(type) && value instanceof List<?> list) {
      var item = recordOf(component);
      if (item != null) {
        return listFromTree(list, item);
      }
      if (list.stream().allMatch(String.class::isInstance)) {
        return List.copyOf(list);
      }
    }
    throw new StorageException.InvalidArgument(
        "field '%s' must be %s, not %s".formatted(component.getName(), wanted(type), kind(value)));
  }

  /// What a list holds, when that is records; otherwise it is strings.
  private static @Nullable Class<? extends Record> recordOf(RecordComponent list) {
    return list.getGenericType() instanceof ParameterizedType of
            && of.getActualTypeArguments()[0] instanceof Class<?> item
            && item.isRecord()
        ? item.asSubclass(Record.class)
        : null;
  }

  private static Instant instant(RecordComponent component, String text) throws StorageException {
    return instant("field '%s'".formatted(component.getName()), text);
  }

  /// The moment that a text says. Years of more than four digits are none: they can neither be kept
  /// nor reckoned with.
  ///
  /// @param name what has this text, for the message: `field 'until'`
  public static Instant instant(String name, String text) throws StorageException {
    try {
      var instant = Instant.parse(text);
      if (!instant.isBefore(EARLIEST) && !instant.isAfter(LATEST)) {
        return instant;
      }
    } catch (DateTimeParseException _) {
      // It is refused with the same words.
    }
    throw new StorageException.InvalidArgument(
        "%s is not a time such as 2026-01-31T12:00:00Z: '%s'".formatted(name, text));
  }

  private static LocalDate date(RecordComponent component, String text) throws StorageException {
    try {
      return LocalDate.parse(text);
    } catch (DateTimeParseException e) {
      throw new StorageException.InvalidArgument(
          "field '%s' is not a date such as 2026-01-31: '%s'".formatted(component.getName(), text));
    }
  }

  private static Object constant(RecordComponent component, String text) throws StorageException {
    var constants = component.getType().getEnumConstants();
    for (var constant : constants) {
      if (word((Enum<?>) constant).equals(text)) {
        return constant;
      }
    }
    throw new StorageException.InvalidArgument(
        "field '%s' must be one of %s, not '%s'"
            .formatted(
                component.getName(),
                Arrays.stream(constants)
                    .map(constant -> word((Enum<?>) constant))
                    .collect(Collectors.joining(", ")),
                text));
  }

  private static String wanted(Class<?> type) {
    if (type == String.class || type == Instant.class || type == LocalDate.class || type.isEnum()) {
      return "a string";
    }
    if (type == boolean.class || type == Boolean.class) {
      return "true or false";
    }
    if (List.class.isAssignableFrom(type)) {
      return "an array of strings";
    }
    if (type.isRecord()) {
      return "an object";
    }
    return type == double.class || type == Double.class ? "a number" : "a whole number";
  }

  private static String kind(@Nullable Object tree) {
    return switch (tree) {
      case null -> "null";
      case Map<?, ?> _ -> "an object";
      case List<?> _ -> "an array";
      case String _ -> "a string";
      case Boolean _ -> "true or false";
      case Long _ -> "a whole number";
      case BigInteger _ -> "a number that large";
      case Number _ -> "a fraction";
      default -> tree.getClass().getSimpleName();
    };
  }

  private static Object construct(Constructor<?> constructor, @Nullable Object[] arguments)
      throws StorageException {
    try {
      return constructor.newInstance(arguments);
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof IllegalArgumentException refused) {
        throw new StorageException.InvalidArgument(String.valueOf(refused.getMessage()));
      }
      throw new IllegalStateException(constructor + " failed", e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(constructor + " is not that of a public record", e);
    }
  }
}
