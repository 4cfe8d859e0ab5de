package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.Peer;
import io.lumeo.storage.Json;
import io.lumeo.storage.Records;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/// Describes routes in OpenAPI 3.1. The schemas are those of the records that the routes answer
/// with, so the description cannot fall behind.
final class OpenApi {
  private static final String SCHEME = "administrator";

  private OpenApi() {}

  static String describe(Peer.Role role, List<Route> routes) {
    var paths = new TreeMap<String, Map<String, Object>>();
    for (var route : routes) {
      paths
          .computeIfAbsent(route.path().replace("...}", "}"), _ -> new TreeMap<>())
          .put(route.method().toLowerCase(Locale.ROOT), operation(route));
    }
    return Json.text(
        Map.of(
            "openapi",
            "3.1.0",
            "info",
            Map.of("title", "LumeoFS " + Records.word(role), "version", "1"),
            "paths",
            paths,
            "components",
            Map.of("securitySchemes", Map.of(SCHEME, Map.of("type", "mutualTLS")))));
  }

  private static Map<String, Object> operation(Route route) {
    var parameters = new ArrayList<Object>();
    var text = schema(String.class);
    for (var name : route.parameters()) {
      parameters.add(Map.of("name", name, "in", "path", "required", true, "schema", text));
    }
    route
        .query()
        .forEach((name, meaning) ->
            parameters.add(
                Map.of("name", name, "in", "query", "description", meaning, "schema", text)));
    var reply = route.replyRecord() == null ? Map.of() : schema(route.replyRecord());
    var operation = new TreeMap<String, Object>();
    operation.put("summary", route.summary());
    operation.put("parameters", parameters);
    operation.put("security", route.open() ? List.of() : List.of(Map.of(SCHEME, List.of())));
    operation.put(
        "responses",
        Map.of(
            "2XX", response("The answer.", route.replyType(), reply),
            "default", response("Why not.", Problem.MEDIA_TYPE, schema(Problem.class))));
    if (route.bodyType() != null) {
      operation.put("requestBody", Map.of("content", Map.of(route.bodyType(), Map.of())));
    }
    return operation;
  }

  private static Object response(String description, String mediaType, Object schema) {
    return Map.of(
        "description", description, "content", Map.of(mediaType, Map.of("schema", schema)));
  }

  private static Object schema(Type type) {
    if (type instanceof ParameterizedType container) {
      var raw = (Class<?>) container.getRawType();
      var inner = schema(List.of(container.getActualTypeArguments()).getLast());
      if (Collection.class.isAssignableFrom(raw)) {
        return Map.of("type", "array", "items", inner);
      }
      return Map.class.isAssignableFrom(raw)
          ? Map.of("type", "object", "additionalProperties", inner)
          : orNull(inner);
    }
    var plain = (Class<?>) type;
    if (plain.isRecord()) {
      return object(plain);
    } else if (plain.isEnum()) {
      return Map.of("enum", Arrays.stream(plain.getEnumConstants()).map(Records::toTree).toList());
    } else if (plain == Instant.class) {
      return Map.of("type", "string", "format", "date-time");
    }
    return Map.of(
        "type",
        switch (plain.getSimpleName()) {
          case "boolean", "Boolean" -> "boolean";
          case "int", "Integer", "long", "Long" -> "integer";
          case "double", "Double" -> "number";
          default -> plain.isSealed() ? "object" : "string";
        });
  }

  private static Object object(Class<?> record) {
    var properties = new TreeMap<String, Object>();
    for (var component : record.getRecordComponents()) {
      var schema = schema(component.getGenericType());
      properties.put(
          ApiJson.name(component.getName()),
          Records.isNullable(component) ? orNull(schema) : schema);
    }
    return Map.of(
        "type", "object", "properties", properties, "required", List.copyOf(properties.keySet()));
  }

  private static Object orNull(Object schema) {
    return Map.of("anyOf", List.of(schema, Map.of("type", "null")));
  }
}
