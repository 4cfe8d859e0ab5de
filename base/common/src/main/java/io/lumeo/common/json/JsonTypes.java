package io.lumeo.common.json;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.annotation.Nulls;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The JSON structure of Java types. The mapper, the OpenAPI document and the cluster's protocol
/// all take it from here.
public final class JsonTypes {
  private static final ClassValue<Optional<String>> TYPE_NAMES =
      new ClassValue<>() {
        @Override
        protected Optional<String> computeValue(Class<?> type) {
          return Stream.of(type.getInterfaces()).anyMatch(Class::isSealed)
              ? Optional.of(
                  type.getSimpleName()
                      .replaceAll("(?<=[a-z])(?=[A-Z])", "-")
                      .toLowerCase(Locale.ROOT))
              : Optional.empty();
        }
      };

  private JsonTypes() {}

  /// The type whose structure a type has in JSON: that of its [JsonValue], or itself.
  public static Class<?> serializedType(Class<?> type) {
    return Stream.of(type.getMethods())
        .filter(method -> method.isAnnotationPresent(JsonValue.class))
        .<Class<?>>map(Method::getReturnType)
        .findFirst()
        .orElse(type);
  }

  /// The name of a type in schemas: its [JsonTypeName], or its simple name.
  public static String schemaName(Class<?> type) {
    var named = type.getAnnotation(JsonTypeName.class);
    return named == null ? type.getSimpleName() : named.value();
  }

  /// The records that a sealed interface permits, also through sealed interfaces below it.
  public static List<Class<?>> subtypes(Class<?> sealed) {
    return Stream.of(sealed.getPermittedSubclasses())
        .<Class<?>>flatMap(type -> type.isSealed() ? subtypes(type).stream() : Stream.of(type))
        .toList();
  }

  /// The value of [JsonRecordMapper#TYPE] for a record; empty if it implements no sealed interface.
  public static Optional<String> typeName(Class<?> record) {
    return TYPE_NAMES.get(record);
  }

  /// The components that become the fields of a record's object. Each that is [JsonUnwrapped] is
  /// replaced by its own.
  public static List<RecordComponent> fieldComponents(Class<?> record) {
    return Stream.of(record.getRecordComponents())
        .flatMap(component ->
            isUnwrapped(component)
                ? fieldComponents(component.getType()).stream()
                : Stream.of(component))
        .toList();
  }

  /// Whether the field may be null in JSON.
  public static boolean isNullable(RecordComponent component) {
    return component.getType() == Optional.class
        || component.getAnnotatedType().isAnnotationPresent(Nullable.class);
  }

  /// Whether a client may omit the field.
  public static boolean isOptional(RecordComponent component) {
    var setter = component.getAccessor().getAnnotation(JsonSetter.class);
    return isNullable(component)
        || Collection.class.isAssignableFrom(component.getType())
        || (setter != null && setter.nulls() == Nulls.AS_EMPTY);
  }

  /// Whether the field is not written while it is null.
  static boolean isOmittedIfNull(RecordComponent component) {
    return component.getAccessor().isAnnotationPresent(JsonInclude.class);
  }

  static boolean isUnwrapped(RecordComponent component) {
    return component.getAccessor().isAnnotationPresent(JsonUnwrapped.class);
  }
}
