package io.lumeo.common.json;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Cached reflection data of a record class. The JDK creates new accessors on every call, which
/// would dominate the cost of writing a long list.
///
/// @param typeName its name in kebab case, if it implements a sealed interface
/// @param components by name, in declaration order
/// @param componentList the components as a list
/// @param fieldNames the names in JSON, which differ where a component has [Flatten] or
///   [JsonFields]
record RecordReflectionCache(
    Optional<String> typeName,
    Map<String, Component> components,
    List<Component> componentList,
    List<String> fieldNames,
    Constructor<?> constructor) {

  private static final ClassValue<RecordReflectionCache> CACHE =
      new ClassValue<>() {
        @Override
        protected RecordReflectionCache computeValue(Class<?> type) {
          return inspect(type);
        }
      };

  /// @param label its name in messages: `field 'tags'`
  /// @param formFactory creates its [JsonFields]; null if it is a field itself
  record Component(
      RecordComponent declaration,
      String name,
      Type type,
      Method accessor,
      String label,
      boolean isFlattened,
      @Nullable Method formFactory) {
    /// The form that replaces this component of a record; see [JsonFields].
    Record formIn(Record item, Method factory) {
      try {
        return (Record)
            factory.invoke(
                null, factory.getParameterTypes()[0].isInstance(item) ? item : valueIn(item));
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException(factory + " cannot be called", e);
      }
    }

    @Nullable Object valueIn(Record item) {
      try {
        return accessor.invoke(item);
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException(accessor + " cannot be called", e);
      }
    }
  }

  static RecordReflectionCache of(Class<?> type) {
    return CACHE.get(type);
  }

  /// Calls the canonical constructor.
  ///
  /// @throws IllegalArgumentException if it refuses the arguments
  Object construct(@Nullable Object[] arguments) {
    try {
      return constructor.newInstance(arguments);
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof IllegalArgumentException refused) {
        throw refused;
      }
      throw new IllegalStateException(constructor + " failed", e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(constructor + " cannot be called", e);
    }
  }

  private static RecordReflectionCache inspect(Class<?> type) {
    if (!type.isRecord()) {
      throw new IllegalStateException(type + " is not a record");
    }
    var declared = type.getRecordComponents();
    var components = new LinkedHashMap<String, Component>();
    var parameters = new Class<?>[declared.length];
    for (int i = 0; i < declared.length; i++) {
      var accessor = declared[i].getAccessor();
      accessor.setAccessible(true); // the steps of a driver are package-private
      var name = declared[i].getName();
      components.put(
          name,
          new Component(
              declared[i],
              name,
              declared[i].getGenericType(),
              accessor,
              "field '" + name + "'",
              declared[i].isAnnotationPresent(Flatten.class),
              formFactory(declared[i])));
      parameters[i] = declared[i].getType();
    }
    var fields =
        JsonRecordMapper.fieldComponents(type).stream().map(RecordComponent::getName).toList();
    if (Set.copyOf(fields).size() < fields.size()) {
      throw new IllegalStateException(type + " has two fields of one name: " + fields);
    }
    var typeName = typeName(type);
    if (typeName.isPresent() && components.containsKey(JsonRecordMapper.TYPE)) {
      throw new IllegalStateException(
          type + " must not have a component named 'type': that JSON field identifies the subtype");
    }
    try {
      var constructor = type.getDeclaredConstructor(parameters);
      constructor.setAccessible(true);
      return new RecordReflectionCache(
          typeName,
          Collections.unmodifiableMap(components),
          List.copyOf(components.values()),
          fields,
          constructor);
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException(type + " has no canonical constructor", e);
    }
  }

  private static @Nullable Method formFactory(RecordComponent component) {
    var fields = component.getAnnotation(JsonFields.class);
    if (fields == null) {
      return null;
    }
    var factory =
        Stream.of(component.getDeclaringRecord(), component.getType())
            .flatMap(parameter ->
                Stream.of(fields.value().getDeclaredMethods())
                    .filter(method -> method.getName().equals("of"))
                    .filter(
                        method -> List.of(method.getParameterTypes()).equals(List.of(parameter))))
            .findFirst()
            .orElseThrow(() ->
                new IllegalStateException(fields.value() + " has no method 'of' for " + component));
    factory.setAccessible(true);
    return factory;
  }

  private static Optional<String> typeName(Class<?> type) {
    for (var implemented : type.getInterfaces()) {
      if (implemented.isSealed()) {
        return Optional.of(
            type.getSimpleName().replaceAll("(?<=[a-z])(?=[A-Z])", "-").toLowerCase(Locale.ROOT));
      }
    }
    return Optional.empty();
  }
}
