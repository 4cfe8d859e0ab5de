package io.lumeo.cluster.api;

import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Serializes node API responses with [JsonRecordMapper], converting component names to
/// `snake_case`. Map keys are data and are not converted.
public final class SnakeCaseJson {
  private static final Pattern WORD_BOUNDARY = Pattern.compile("(?<=[a-z0-9])(?=[A-Z])");

  private SnakeCaseJson() {}

  /// A handler whose response is a record.
  @FunctionalInterface
  interface JsonHandler<R extends Record> {
    R handle(RequestContext call) throws IOException;
  }

  /// A route that responds with a record.
  static <R extends Record> ApiRoute route(
      String method, String path, String summary, Class<R> type, JsonHandler<R> handler) {
    return ApiRoute.of(method, path, summary, call -> response(handler.handle(call)))
        .produces(HttpBodyType.one(type));
  }

  /// A response with status 200 and the record on one line.
  public static ApiResponse response(Record item) {
    var line =
        Json.writeString(renameFields(JsonRecordMapper.toTree(item), item.getClass())) + "\n";
    return ApiResponse.of(200, "application/json", line.getBytes(StandardCharsets.UTF_8));
  }

  static String toSnakeCase(String component) {
    return WORD_BOUNDARY.matcher(component).replaceAll("_").toLowerCase(Locale.ROOT);
  }

  private static @Nullable Object renameFields(@Nullable Object tree, Type type) {
    if (type instanceof ParameterizedType container) {
      var inner = List.of(container.getActualTypeArguments()).getLast();
      return switch (tree) {
        case List<?> items -> items.stream().map(item -> renameFields(item, inner)).toList();
        case Map<?, ?> map when Map.class.isAssignableFrom((Class<?>) container.getRawType()) -> {
          var copy = new LinkedHashMap<Object, @Nullable Object>();
          map.forEach((key, value) -> copy.put(key, renameFields(value, inner)));
          yield copy;
        }
        case null, default -> renameFields(tree, inner);
      };
    }
    if (tree instanceof Map<?, ?> fields && type instanceof Class<?> plain && plain.isRecord()) {
      var copy = new LinkedHashMap<String, @Nullable Object>();
      for (var component : plain.getRecordComponents()) {
        var value = fields.get(component.getName());
        copy.put(toSnakeCase(component.getName()), renameFields(value, component.getGenericType()));
      }
      return copy;
    }
    return tree;
  }
}
