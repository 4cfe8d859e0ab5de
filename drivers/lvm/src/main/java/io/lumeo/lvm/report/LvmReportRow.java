package io.lumeo.lvm.report;

import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.OptionalLong;

/// One row of an LVM report: field name → text, normalized across LVM versions. Lists are joined by
/// commas; absent, empty and null fields are not in the map.
///
/// A malformed number, like LVM's `-1`, reads as unknown: one odd field must not make a report
/// unreadable.
public record LvmReportRow(Map<String, String> fields) {

  public LvmReportRow {
    fields = Map.copyOf(fields);
  }

  /// The text, empty when LVM gave none.
  public String text(String field) {
    return fields.getOrDefault(field, "");
  }

  boolean has(String field) {
    return fields.containsKey(field);
  }

  OptionalLong number(String field) {
    var text = text(field);
    try {
      var value = text.isEmpty() ? -1 : Long.parseLong(text);
      return value < 0 ? OptionalLong.empty() : OptionalLong.of(value);
    } catch (NumberFormatException malformed) {
      return OptionalLong.empty();
    }
  }

  /// Returns the number, or 0 if unknown. LVM omits sizes and counts that do not apply.
  long numberOrZero(String field) {
    return number(field).orElse(0);
  }

  /// Returns a percentage, which can exceed 100 for a classic snapshot.
  OptionalDouble percent(String field) {
    var text = text(field).replace(',', '.');
    try {
      var value = text.isEmpty() ? -1 : Double.parseDouble(text);
      return value >= 0 ? OptionalDouble.of(value) : OptionalDouble.empty();
    } catch (NumberFormatException malformed) {
      return OptionalDouble.empty();
    }
  }

  /// A binary field: a word, nothing, or in other dialects `1`, `0`, `-1`.
  TriState flag(String field) {
    return switch (text(field)) {
      case "", "0", "no" -> TriState.NO;
      case "-1", "unknown" -> TriState.UNKNOWN;
      default -> TriState.YES;
    };
  }

  List<String> list(String field) {
    var text = text(field);
    return text.isEmpty() ? List.of() : List.of(text.split(","));
  }
}
