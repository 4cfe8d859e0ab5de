package io.lumeo.service.audit;

import io.lumeo.common.json.Json;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A field-by-field diff of two versions of an object, as text.
public record FieldDiff(Map<String, String> before, Map<String, String> after) {
  private static final int MAX_VALUE_LENGTH = 500;

  /// Compares two versions of an object.
  ///
  /// @param before the old JSON tree, or null if the object is new
  /// @param after the new JSON tree, or null if it was deleted
  public static FieldDiff of(@Nullable Object before, @Nullable Object after) {
    var old = fields(before);
    var now = fields(after);
    var same = new TreeMap<>(old);
    same.entrySet().removeIf(field -> !Objects.equals(now.get(field.getKey()), field.getValue()));
    old.keySet().removeAll(same.keySet());
    now.keySet().removeAll(same.keySet());
    return new FieldDiff(old, now);
  }

  private static Map<String, String> fields(@Nullable Object tree) {
    var fields = new TreeMap<String, String>();
    if (tree instanceof Map<?, ?> map) {
      map.forEach((name, value) -> {
        if (value != null) {
          fields.put(name.toString(), text(value));
        }
      });
    }
    return fields;
  }

  private static String text(Object value) {
    var text = value instanceof String string ? string : Json.writeString(value);
    return text.length() <= MAX_VALUE_LENGTH
        ? text
        : "%s… (%d characters)".formatted(text.substring(0, MAX_VALUE_LENGTH), text.length());
  }
}
