package io.lumeo.http;

import static java.util.Objects.requireNonNull;

import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.json.JsonSchema;
import io.lumeo.common.json.JsonTypes;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Generates the OpenAPI 3.1 document from the routes and their records, so the two cannot diverge.
public final class OpenApiGenerator {
  /// The parts of a description that do not follow from the routes.
  ///
  /// @param securitySchemes OpenAPI security scheme objects by name; any one of them authenticates
  /// @param fieldName maps the name of a record component to that of its JSON field
  public record Info(
      String title,
      String version,
      String description,
      Map<String, Map<String, String>> securitySchemes,
      UnaryOperator<String> fieldName) {}

  private final Info info;

  /// Sorted by name.
  private final Map<String, Object> schemas = new TreeMap<>();

  private final Map<Class<?>, String> names = new HashMap<>();

  /// The names of top-level types, which nested types do not get.
  private final Set<String> reserved;

  private OpenApiGenerator(Info info, Set<String> reserved) {
    this.info = info;
    this.reserved = reserved;
  }

  /// The document as a JSON tree.
  public static Map<String, Object> generate(List<ApiRoute> routes, Info info) {
    // Otherwise a name would depend on which type occurs first.
    var survey = new OpenApiGenerator(info, Set.of());
    var _ = survey.document(routes);
    var topLevel =
        survey.names.keySet().stream()
            .filter(type -> !type.isMemberClass())
            .map(JsonTypes::schemaName)
            .collect(Collectors.toSet());
    return new OpenApiGenerator(info, topLevel).document(routes);
  }

  private Map<String, Object> document(List<ApiRoute> routes) {
    var paths = new LinkedHashMap<String, Map<String, Object>>();
    for (var route : routes) {
      paths
          .computeIfAbsent(route.template(), _ -> new LinkedHashMap<>())
          .put(route.method().toLowerCase(Locale.ROOT), operation(route));
    }
    var schemes = new TreeMap<>(info.securitySchemes());
    var document = new LinkedHashMap<String, Object>();
    document.put("openapi", "3.1.0");
    document.put(
        "info",
        Map.of(
            "title", info.title(), "version", info.version(), "description", info.description()));
    document.put(
        "security", schemes.keySet().stream().map(name -> Map.of(name, List.of())).toList());
    document.put("paths", paths);
    document.put("components", Map.of("schemas", schemas, "securitySchemes", schemes));
    return document;
  }

  private Map<String, Object> operation(ApiRoute route) {
    var operation = new LinkedHashMap<String, Object>();
    operation.put("summary", route.summary());
    var role = route.role();
    if (role == null) {
      operation.put("security", List.of());
    } else {
      operation.put("description", "Requires the role " + JsonRecordMapper.enumName(role) + ".");
    }
    var parameters = parameters(route);
    if (!parameters.isEmpty()) {
      operation.put("parameters", parameters);
    }
    if (!(route.requestBody() instanceof HttpBodyType.NoBody)) {
      operation.put(
          "requestBody", Map.of("required", true, "content", content(route.requestBody())));
    }
    var responses = new LinkedHashMap<String, Object>();
    responses.put(Integer.toString(route.status), response("Success", route.responseBody()));
    if (route.dryRunType != null) {
      responses.put("200", withDryRun(route, route.dryRunType));
    }
    var problem = Map.of(ErrorResponse.MEDIA_TYPE, Map.of("schema", schema(ErrorResponse.class)));
    responses.put("default", Map.of("description", "Error", "content", problem));
    operation.put("responses", responses);
    return operation;
  }

  private static List<Object> parameters(ApiRoute route) {
    var parameters = new ArrayList<>();
    for (var segment : route.segments()) {
      if (segment.startsWith("{")) {
        var name = segment.substring(1, segment.length() - 1);
        parameters.add(
            Map.of("name", name, "in", "path", "required", true, "schema", simple(String.class)));
      }
    }
    route.queries.forEach(
        (name, schema) -> parameters.add(Map.of("name", name, "in", "query", "schema", schema)));
    return parameters;
  }

  private Map<String, Object> response(String description, HttpBodyType shape) {
    return shape instanceof HttpBodyType.NoBody
        ? Map.of("description", description)
        : Map.of("description", description, "content", content(shape));
  }

  private Map<String, Object> withDryRun(ApiRoute route, Class<?> dryRunType) {
    if (route.status == 200 && route.responseBody() instanceof HttpBodyType.JsonObject(var done)) {
      var either = Map.of("oneOf", List.of(schema(done), schema(dryRunType)));
      return Map.of("description", "Success, or the dry-run result", "content", json(either));
    }
    return response("Dry-run result", HttpBodyType.one(dryRunType));
  }

  private Map<String, Object> content(HttpBodyType shape) {
    return switch (shape) {
      case HttpBodyType.NoBody() -> Map.of();
      case HttpBodyType.RawBody(var mediaType) -> Map.of(mediaType, Map.of());
      case HttpBodyType.JsonObject(var type) -> json(schema(type));
      case HttpBodyType.JsonArray(var type) -> json(array(schema(type)));
      case HttpBodyType.JsonObjectOrArray(var type) ->
          json(Map.of("oneOf", List.of(schema(type), array(schema(type)))));
    };
  }

  private static Map<String, Object> json(Object schema) {
    return Map.of("application/json", Map.of("schema", schema));
  }

  private static Map<String, Object> array(Object items) {
    return Map.of("type", "array", "items", items);
  }

  // Records

  /// Refers to the schema of a record or sealed interface, which is added to the document.
  private Map<String, Object> schema(Class<?> type) {
    var name = names.get(type);
    if (name == null) {
      name = name(type);
      names.put(type, name); // register first, so that recursive records terminate
      schemas.put(name, type.isSealed() ? oneOf(type) : object(type));
    }
    return Map.of("$ref", "#/components/schemas/" + name);
  }

  private Map<String, Object> schema(JsonSchema given) {
    var name = given.value().getSimpleName();
    try {
      schemas.put(name, given.value().getConstructor().newInstance().get());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(given.value() + " cannot be created", e);
    }
    return Map.of("$ref", "#/components/schemas/" + name);
  }

  /// The simple name, unless another class has taken it.
  private String name(Class<?> type) {
    var simple = JsonTypes.schemaName(type);
    return names.containsValue(simple) || (type.isMemberClass() && reserved.contains(simple))
        ? type.getName().replace("io.lumeo.", "").replace('$', '.')
        : simple;
  }

  private Map<String, Object> oneOf(Class<?> sealed) {
    var subtypes = new ArrayList<Object>();
    var mapping = new LinkedHashMap<String, Object>();
    for (var subtype : JsonTypes.subtypes(sealed)) {
      var reference = schema(subtype);
      subtypes.add(reference);
      mapping.put(JsonTypes.typeName(subtype).orElseThrow(), requireNonNull(reference.get("$ref")));
    }
    var discriminator = Map.of("propertyName", JsonRecordMapper.TYPE, "mapping", mapping);
    return Map.of("oneOf", subtypes, "discriminator", discriminator);
  }

  private Map<String, Object> object(Class<?> record) {
    var properties = new LinkedHashMap<String, Object>();
    var required = new ArrayList<String>();
    JsonTypes.typeName(record)
        .ifPresent(name -> {
          properties.put(JsonRecordMapper.TYPE, Map.of("type", "string", "enum", List.of(name)));
          required.add(JsonRecordMapper.TYPE);
        });
    for (var component : JsonTypes.fieldComponents(record)) {
      var field = info.fieldName().apply(component.getName());
      properties.put(field, property(component));
      if (!JsonTypes.isOptional(component)) {
        required.add(field);
      }
    }
    return Map.of("type", "object", "properties", properties, "required", required);
  }

  private Map<String, Object> property(RecordComponent component) {
    var given = component.getAnnotation(JsonSchema.class);
    var value = given == null ? value(component.getGenericType()) : schema(given);
    return JsonTypes.isNullable(component) ? orNull(value) : value;
  }

  private static Map<String, Object> orNull(Map<String, Object> value) {
    if (value.containsKey("$ref")) {
      return Map.of("oneOf", List.of(value, Map.of("type", "null")));
    }
    var both = new LinkedHashMap<>(value);
    both.computeIfPresent("type", (_, type) -> List.of(type, "null"));
    both.computeIfPresent("enum", (_, enumValues) -> withNull((List<?>) enumValues));
    return both;
  }

  private static List<@Nullable Object> withNull(List<?> enumValues) {
    var all = new ArrayList<@Nullable Object>(enumValues);
    all.add(null);
    return all;
  }

  private Map<String, Object> value(Type type) {
    return switch (type) {
      case ParameterizedType optional when optional.getRawType() == Optional.class ->
          value(optional.getActualTypeArguments()[0]);
      case ParameterizedType list
          when Collection.class.isAssignableFrom((Class<?>) list.getRawType()) ->
          array(value(list.getActualTypeArguments()[0]));
      case ParameterizedType map when Map.class.isAssignableFrom((Class<?>) map.getRawType()) ->
          Map.of("type", "object", "additionalProperties", value(map.getActualTypeArguments()[1]));
      case Class<?> enumeration when enumeration.isEnum() ->
          Map.of("type", "string", "enum", enumValues(enumeration));
      case Class<?> item when JsonTypes.serializedType(item) != item ->
          value(JsonTypes.serializedType(item));
      case Class<?> item when item.isRecord() || item.isSealed() -> schema(item);
      case ParameterizedType generic -> value(generic.getRawType());
      case Class<?> simple -> simple(simple);
      default -> throw new IllegalArgumentException("no OpenAPI schema for " + type);
    };
  }

  private static List<String> enumValues(Class<?> enumeration) {
    return Arrays.stream(enumeration.getEnumConstants())
        .map(constant -> JsonRecordMapper.enumName((Enum<?>) constant))
        .toList();
  }

  private static Map<String, Object> simple(Class<?> type) {
    return switch (type.getSimpleName()) {
      case "Object" -> Map.of();
      case "Map" -> Map.of("type", "object");
      case "String", "Path" -> Map.of("type", "string");
      case "LocalDate" -> Map.of("type", "string", "format", "date");
      case "Duration" -> Map.of("type", "string", "format", "duration");
      case "Instant" -> Map.of("type", "string", "format", "date-time");
      case "boolean", "Boolean" -> Map.of("type", "boolean");
      case "double", "Double" -> Map.of("type", "number");
      case "int", "Integer" -> Map.of("type", "integer", "format", "int32");
      case "long", "Long" -> Map.of("type", "integer", "format", "int64");
      case "BigInteger" -> Map.of("type", "integer", "minimum", 0);
      default -> throw new IllegalArgumentException("no OpenAPI schema for " + type);
    };
  }
}
