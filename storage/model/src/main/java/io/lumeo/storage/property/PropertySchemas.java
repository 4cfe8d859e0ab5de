package io.lumeo.storage.property;

import io.lumeo.common.json.JsonRecordMapper;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/// The JSON Schemas of property values, for the OpenAPI document.
public final class PropertySchemas {
  private PropertySchemas() {}

  /// The values of a volume.
  public record VolumePropertyValues() implements Supplier<Map<String, Object>> {
    @Override
    public Map<String, Object> get() {
      return object(Property.Scope.VOLUME);
    }
  }

  /// The values of a pool.
  public record PoolPropertyValues() implements Supplier<Map<String, Object>> {
    @Override
    public Map<String, Object> get() {
      return object(Property.Scope.POOL);
    }
  }

  private static Map<String, Object> object(Property.Scope scope) {
    var fields = new LinkedHashMap<String, Object>();
    PropertyTable.of(scope).forEach(property -> fields.put(property.name(), field(property)));
    return Map.of(
        "type",
        "object",
        "description",
        "A request may give any value as text, such as 10G, and resets one with 'default'.",
        "properties",
        fields);
  }

  private static Map<String, Object> field(Property<?> property) {
    var types =
        switch (PropertyValues.NONE.toJson(property)) {
          case Long _ -> List.of("integer", "string");
          case Boolean _ -> List.of("boolean", "string");
          default -> List.of("string");
        };
    var unit =
        property.type() instanceof PropertyType.Quantity number
            ? " Unit: %s.".formatted(JsonRecordMapper.enumName(number.unit()))
            : "";
    return Map.of(
        "type",
        types,
        "description",
        "%s: %s.%s Default: '%s'."
            .formatted(
                property.description(),
                property.type().syntax(),
                unit,
                PropertyValues.NONE.format(property)));
  }
}
