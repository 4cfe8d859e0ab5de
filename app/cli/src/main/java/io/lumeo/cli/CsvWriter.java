package io.lumeo.cli;

import io.lumeo.common.json.Json;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Writes JSON trees as CSV: RFC 4180, but with Unix line endings.
///
/// Each field is a column; a nested field is named by its path, `data.sizeBytes`. A list of scalars
/// is joined by commas, any other list is JSON. A document of lists, such as a host's pools and
/// volumes, has a row per item, whose first column names the list.
final class CsvWriter {
  private static final String PART = "part";
  private static final Pattern FORMULA = Pattern.compile("[\\t\\r]|\\s*[=+\\-@].", Pattern.DOTALL);

  private CsvWriter() {}

  /// Returns the CSV text, which is empty for an empty list.
  static String write(@Nullable Object tree) {
    return write(tree, true);
  }

  /// Like [#write(Object)], but can leave out the header.
  static String write(@Nullable Object tree, boolean withHeader) {
    var rows = rows(tree).stream().map(CsvWriter::flat).toList();
    var columns = columns(rows);
    var text = new StringBuilder();
    if (withHeader && !rows.isEmpty()) {
      text.append(line(columns.stream().map(CsvWriter::cell).toList()));
    }
    for (var row : rows) {
      text.append(line(columns.stream().map(column -> cell(row.get(column))).toList()));
    }
    return text.toString();
  }

  private static List<Map<?, ?>> rows(@Nullable Object tree) {
    return switch (tree) {
      case List<?> items -> maps(items);
      case Map<?, ?> map -> {
        var parts = parts(map);
        yield parts.isEmpty() ? List.of(map) : parts;
      }
      case null, default -> throw new IllegalArgumentException("not a record: " + tree);
    };
  }

  private static List<Map<?, ?>> maps(List<?> items) {
    return items.stream().<Map<?, ?>>map(item -> (Map<?, ?>) item).toList();
  }

  private static List<Map<?, ?>> parts(Map<?, ?> document) {
    var parts = new ArrayList<Map<?, ?>>();
    document.forEach((name, value) -> {
      if (value instanceof List<?> items && isOfMaps(items)) {
        for (var item : maps(items)) {
          var part = new LinkedHashMap<Object, @Nullable Object>();
          part.put(PART, name);
          part.putAll(item);
          parts.add(part);
        }
      }
    });
    return parts;
  }

  private static boolean isOfMaps(List<?> items) {
    return !items.isEmpty() && items.stream().allMatch(Map.class::isInstance);
  }

  private static Map<String, @Nullable Object> flat(Map<?, ?> item) {
    var row = new LinkedHashMap<String, @Nullable Object>();
    flatten(row, "", item);
    return row;
  }

  private static void flatten(Map<String, @Nullable Object> row, String prefix, Map<?, ?> item) {
    item.forEach((name, value) -> {
      if (value instanceof Map<?, ?> nested && !nested.isEmpty()) {
        flatten(row, prefix + name + ".", nested);
      } else {
        row.put(prefix + name, value);
      }
    });
  }

  /// The union of all rows' columns. A field that is nested in any row appears only as nested
  /// columns.
  private static List<String> columns(List<Map<String, @Nullable Object>> rows) {
    var all = new LinkedHashSet<String>();
    rows.forEach(row -> all.addAll(row.keySet()));
    return all.stream()
        .filter(name -> all.stream().noneMatch(other -> other.startsWith(name + ".")))
        .toList();
  }

  /// Puts an apostrophe before text that a spreadsheet would run as a formula.
  private static String cell(@Nullable Object value) {
    var text = text(value);
    return value instanceof Number || !FORMULA.matcher(text).lookingAt() ? text : "'" + text;
  }

  private static String text(@Nullable Object value) {
    return switch (value) {
      case null -> "";
      case List<?> items
          when !isOfMaps(items) && items.stream().noneMatch(List.class::isInstance) ->
          items.stream().map(String::valueOf).collect(Collectors.joining(","));
      case List<?> items -> Json.writeString(items);
      case Map<?, ?> _ -> ""; // an empty one: others are columns of their own
      default -> value.toString();
    };
  }

  private static String line(List<String> cells) {
    return cells.stream().map(CsvWriter::quoted).collect(Collectors.joining(",", "", "\n"));
  }

  private static String quoted(String cell) {
    return cell.chars().anyMatch(c -> c == ',' || c == '"' || c == '\n' || c == '\r')
        ? '"' + cell.replace("\"", "\"\"") + '"'
        : cell;
  }
}
