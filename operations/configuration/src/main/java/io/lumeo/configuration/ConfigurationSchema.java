package io.lumeo.configuration;

import io.lumeo.common.json.Json;
import java.util.LinkedHashMap;
import java.util.Map;

/// The configuration's JSON Schema (2020-12), for editors, generated from the parser's own keys.
/// Cross-references, such as a missing channel, are checked only by the parser.
public final class ConfigurationSchema {
  private ConfigurationSchema() {}

  /// The schema, as it is published.
  public static String text() {
    return Json.writePretty(tree()) + "\n";
  }

  private static Map<String, Object> tree() {
    var definitions = new LinkedHashMap<String, Object>();
    var root = Configuration.SECTION.definition(definitions);
    var schema = new LinkedHashMap<String, Object>();
    schema.put("$schema", "https://json-schema.org/draft/2020-12/schema");
    schema.put("title", "Lumeo");
    schema.putAll(root);
    schema.put("$defs", definitions);
    return schema;
  }
}
