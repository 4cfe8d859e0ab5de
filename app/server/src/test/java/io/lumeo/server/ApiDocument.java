package io.lumeo.server;

import com.networknt.schema.Error;
import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.StreamSupport;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/// The server's OpenAPI document, used to validate responses.
///
/// Validation is stricter than a client should be: an undocumented field is an error.
final class ApiDocument {
  private static final SchemaRegistry SCHEMAS =
      SchemaRegistry.withDefaultDialect(
          SpecificationVersion.DRAFT_2020_12,
          registry ->
              registry.schemaRegistryConfig(
                  SchemaRegistryConfig.builder().formatAssertionsEnabled(true).build()));

  private final List<Operation> operations = new ArrayList<>();
  private final ObjectNode components;
  private final Map<JsonNode, Schema> compiled = new HashMap<>();

  ApiDocument(String text) {
    var document = JsonMapper.shared().readTree(text);
    document
        .path("paths")
        .properties()
        .forEach(path ->
            path.getValue()
                .properties()
                .forEach(method ->
                    operations.add(
                        new Operation(
                            method.getKey().toUpperCase(Locale.ROOT),
                            path.getKey(),
                            method.getValue()))));
    components = (ObjectNode) document.path("components");
    components
        .path("schemas")
        .valueStream()
        .filter(schema -> schema.has("properties")) // a oneOf has no properties of its own
        .forEach(schema -> ((ObjectNode) schema).put("additionalProperties", false));
  }

  /// One method of one path.
  record Operation(String method, String path, JsonNode described) {
    boolean takesBody() {
      return described.has("requestBody");
    }

    List<String> queries() {
      return StreamSupport.stream(described.path("parameters").spliterator(), false)
          .filter(parameter -> parameter.path("in").asString().equals("query"))
          .map(parameter -> parameter.path("name").asString())
          .toList();
    }

    /// Returns the success status code.
    int status() {
      return described.path("responses").propertyNames().stream()
          .filter(status -> !status.equals("default"))
          .mapToInt(Integer::parseInt)
          .findFirst()
          .orElseThrow();
    }

    @Override
    public String toString() {
      return method + " " + path;
    }
  }

  List<Operation> operations() {
    return operations;
  }

  /// Returns the names that clients can depend on: operations, query parameters, schema fields and
  /// enum values.
  SortedSet<String> publicNames() {
    var names = new TreeSet<String>();
    for (var operation : operations) {
      names.add(operation.toString());
      operation.queries().forEach(query -> names.add(operation + "?" + query));
    }
    for (var schema : components.path("schemas").properties()) {
      for (var field : schema.getValue().path("properties").properties()) {
        var name = schema.getKey() + "." + field.getKey();
        names.add(name);
        field.getValue().findPath("enum").forEach(value -> names.add(name + "=" + value));
      }
    }
    return names;
  }

  /// Returns the fields of the request body.
  List<String> fields(Operation operation) {
    var reference = operation.described().path("requestBody").findValue("$ref");
    return reference == null
        ? List.of()
        : List.copyOf(
            components
                .path("schemas")
                .path(reference.asString().replaceFirst(".*/", ""))
                .path("properties")
                .propertyNames());
  }

  /// Returns the schema violations of a response.
  List<String> flaws(Operation operation, ServerFixture.Reply reply) {
    var responses = operation.described().path("responses");
    var status = Integer.toString(reply.status());
    return flaws(
        responses.path(responses.has(status) ? status : "default"),
        reply.mediaType(),
        reply.body());
  }

  /// Returns the schema violations of a request.
  List<String> flaws(Operation operation, String body) {
    return flaws(operation.described().path("requestBody"), "application/json", body);
  }

  private List<String> flaws(JsonNode described, String mediaType, String body) {
    var content = described.path("content");
    if (content.isMissingNode()) {
      return body.isEmpty() ? List.of() : List.of("there should be no body: " + body);
    }
    var media = content.path(mediaType);
    if (media.isMissingNode()) {
      return List.of("'%s' is none of %s".formatted(mediaType, content.propertyNames()));
    }
    return media.has("schema")
        ? compiled
            .computeIfAbsent(media.path("schema"), this::compile)
            .validate(body, InputFormat.JSON)
            .stream()
            .map(Error::toString)
            .toList()
        : List.of();
  }

  private Schema compile(JsonNode schema) {
    var whole = JsonMapper.shared().createObjectNode();
    whole.putArray("allOf").add(schema);
    whole.set("components", components);
    return SCHEMAS.getSchema(whole);
  }
}
