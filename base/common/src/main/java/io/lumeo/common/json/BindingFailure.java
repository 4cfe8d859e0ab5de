package io.lumeo.common.json;

import static java.util.stream.Collectors.joining;

import io.lumeo.problem.Remedy;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.exc.InvalidTypeIdException;
import tools.jackson.databind.exc.UnrecognizedPropertyException;
import tools.jackson.databind.exc.ValueInstantiationException;

/// Says why a tree does not fit a type, with the names of fields instead of Jackson's Java names.
final class BindingFailure {
  private static final Map<Class<?>, String> FORMATS =
      Map.of(
          Instant.class, "a time such as 2026-01-31T12:00:00Z",
          LocalDate.class, "a date such as 2026-01-31",
          Duration.class, "a duration such as PT1H30M",
          Path.class, "a path");

  /// A value in the tree.
  ///
  /// @param label its name in messages: `an item of field 'tags'`
  /// @param type as declared
  /// @param field its name, if it is a field of a record
  private record Location(@Nullable Object value, String label, Type type, @Nullable String field) {
    /// The record whose fields the value has. Jackson may name an unwrapped part of it instead.
    Class<?> record(Class<?> named) {
      var declared = raw(type);
      var tag = String.valueOf(Json.at(value, JsonRecordMapper.TYPE));
      return (declared.isSealed() ? JsonTypes.subtypes(declared) : List.<Class<?>>of(declared))
          .stream()
              .filter(Class::isRecord)
              .filter(it -> it == declared || JsonTypes.typeName(it).equals(Optional.of(tag)))
              .findFirst()
              .orElse(named);
    }

    Location child(JacksonException.Reference step) {
      var name = step.getPropertyName();
      if (value instanceof List<?> items && name == null) {
        return new Location(items.get(step.getIndex()), "an item of " + label, item(type), null);
      }
      if (!ownerOf(step).isRecord()) {
        return new Location(Json.at(value, name), "a value of " + label, item(type), null);
      }
      return JsonTypes.fieldComponents(ownerOf(step)).stream()
          .filter(component -> component.getName().equals(name))
          .findFirst()
          .map(it -> new Location(Json.at(value, name), "field '" + name + "'", typeOf(it), name))
          .orElse(this);
    }
  }

  private BindingFailure() {}

  /// @param rejectsUnknown whether an unknown field is an error. It then goes first: a mistyped
  ///   name is the usual cause of a missing field
  /// @throws JacksonException the failure itself, if the input is not its cause
  static InvalidJsonException describe(
      JacksonException failure, Map<?, ?> tree, Class<?> type, boolean rejectsUnknown) {
    if (failure instanceof InvalidDefinitionException) {
      throw failure;
    }
    var at = new Location(tree, "the value", type, null);
    var unknown = Optional.<InvalidJsonException>empty();
    for (var step : failure.getPath()) {
      var child = at.child(step);
      if (child.field() != null && unknown.isEmpty()) {
        unknown = unknownField(at, ownerOf(step));
      }
      at = child;
    }
    var last = at;
    return unknown
        .or(() ->
            switch (failure) {
              case UnrecognizedPropertyException e -> unknownField(last, e.getReferringClass());
              case ValueInstantiationException e -> unknownField(last, e.getType().getRawClass());
              default -> Optional.empty();
            })
        .filter(_ -> rejectsUnknown)
        .orElseGet(() -> describe(failure, last));
  }

  private static InvalidJsonException describe(JacksonException failure, Location at) {
    if (failure instanceof ValueInstantiationException) {
      if (failure.getCause() instanceof IllegalArgumentException refused) {
        return new InvalidJsonException(String.valueOf(refused.getMessage()));
      }
      throw failure;
    }
    if (failure instanceof InvalidTypeIdException e && at.value() instanceof Map<?, ?>) {
      return e.getTypeId() == null
          ? missing(JsonRecordMapper.TYPE)
          : unknownType(e.getTypeId(), e.getBaseType().getRawClass());
    }
    if (at.value() == null && at.field() != null) {
      return missing(at.field());
    }
    var type = raw(at.type());
    return at.value() instanceof String text && (type.isEnum() || FORMATS.containsKey(type))
        ? malformed(at.label(), text, type)
        : new InvalidJsonException(
            "%s must be %s, not %s"
                .formatted(at.label(), describeType(at.type()), describeValue(at.value())));
  }

  /// @param type an enum, or a type that is written as text
  static InvalidJsonException malformed(String label, String text, Class<?> type) {
    var expected =
        type.isEnum()
            ? Stream.of(type.getEnumConstants())
                .map(constant -> JsonRecordMapper.enumName((Enum<?>) constant))
                .collect(joining(", ", "one of ", ""))
            : FORMATS.get(type);
    return new InvalidJsonException("%s must be %s, not '%s'".formatted(label, expected, text));
  }

  private static Optional<InvalidJsonException> unknownField(Location at, Class<?> named) {
    var type = at.record(named);
    if (!(at.value() instanceof Map<?, ?> fields) || !type.isRecord()) {
      return Optional.empty();
    }
    var known = JsonTypes.fieldComponents(type).stream().map(RecordComponent::getName).toList();
    return fields.keySet().stream()
        .map(String::valueOf)
        .filter(name -> !known.contains(name))
        .filter(name -> !name.equals(JsonRecordMapper.TYPE) || JsonTypes.typeName(type).isEmpty())
        .findFirst()
        .map(name ->
            new InvalidJsonException(
                "unknown field '%s'; expected one of %s"
                    .formatted(name, String.join(", ", known))));
  }

  private static InvalidJsonException unknownType(String name, Class<?> declared) {
    var known =
        (declared.isSealed() ? JsonTypes.subtypes(declared) : List.<Class<?>>of(declared))
            .stream().flatMap(type -> JsonTypes.typeName(type).stream()).collect(joining(", "));
    return new InvalidJsonException("unknown type '%s'; expected one of %s".formatted(name, known));
  }

  private static InvalidJsonException missing(String name) {
    return new InvalidJsonException("field '" + name + "' is missing", Remedy.manual("specify it"));
  }

  private static String describeType(Type declared) {
    var type = raw(declared);
    if (Collection.class.isAssignableFrom(type)) {
      return item(declared) == String.class ? "an array of strings" : "an array";
    } else if (type == boolean.class || type == Boolean.class) {
      return "true or false";
    } else if (type == double.class || type == Double.class) {
      return "a number";
    } else if (type.isPrimitive() || Number.class.isAssignableFrom(type)) {
      return "an integer";
    } else if (type == Object.class) {
      return "a value";
    }
    return type == String.class || type.isEnum() || FORMATS.containsKey(type)
        ? "a string"
        : "an object";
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

  private static Class<?> ownerOf(JacksonException.Reference step) {
    return step.from() instanceof Class<?> type ? type : step.from().getClass();
  }

  private static Type typeOf(RecordComponent component) {
    return component.getType() == Optional.class
        ? item(component.getGenericType())
        : component.getGenericType();
  }

  /// The type of a container's items or values.
  private static Type item(Type container) {
    return container instanceof ParameterizedType generic
        ? List.of(generic.getActualTypeArguments()).getLast()
        : Object.class;
  }

  private static Class<?> raw(Type type) {
    return switch (type) {
      case Class<?> plain -> plain;
      case ParameterizedType generic -> (Class<?>) generic.getRawType();
      default -> Record.class; // the parameter of a generic record
    };
  }
}
