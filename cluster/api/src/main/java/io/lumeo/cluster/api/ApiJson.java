package io.lumeo.cluster.api;

import io.lumeo.storage.Records;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The JSON of this API: what [Records] makes, with the names of components in `snake_case`. The
/// keys of maps are data, and stay as they are.
final class ApiJson {
  private static final Pattern HUMP = Pattern.compile("(?<=[a-z0-9])(?=[A-Z])");

  private ApiJson() {}

  static @Nullable Object tree(Record item) {
    return renamed(Records.toTree(item), item.getClass());
  }

  static String name(String component) {
    return HUMP.matcher(component).replaceAll("_").toLowerCase(Locale.ROOT);
  }

  private static @Nullable Object renamed(@Nullable Object tree, Type type) {
    if (type instanceof ParameterizedType container) {
      var inner = List.of(container.getActualTypeArguments()).getLast();
      return switch (tree) {
        case List<?> items -> items.stream().map(item -> renamed(item, inner)).toList();
        case Map<?, ?> map when Map.class.isAssignableFrom((Class<?>) container.getRawType()) -> {
          var copy = new LinkedHashMap<Object, @Nullable Object>();
          map.forEach((key, value) -> copy.put(key, renamed(value, inner)));
          yield copy;
        }
        case null, default -> renamed(tree, inner);
      };
    }
    if (tree instanceof Map<?, ?> fields && type instanceof Class<?> plain && plain.isRecord()) {
      var copy = new LinkedHashMap<String, @Nullable Object>();
      for (var component : plain.getRecordComponents()) {
        var value = fields.get(component.getName());
        copy.put(name(component.getName()), renamed(value, component.getGenericType()));
      }
      return copy;
    }
    return tree;
  }
}
