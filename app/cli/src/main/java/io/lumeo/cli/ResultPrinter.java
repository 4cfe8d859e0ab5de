package io.lumeo.cli;

import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.YamlWriter;
import io.lumeo.problem.SystemLabels;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Prints results as tables, JSON, YAML or CSV. The structured formats have the fields of the REST
/// resources: times are RFC 3339 in UTC, and sizes are bytes. Not thread-safe.
public final class ResultPrinter {
  /// The JSON format's version: within it fields are added, never changed.
  static final String API_VERSION = "lumeo/v1";

  /// Control characters (8-bit ones too), bidirectional overrides and Unicode line breaks.
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}&&[^\n\t]]");

  /// Spaces between columns.
  private static final int GAP = 2;

  private final PrintWriter out;
  private final OutputFormat format;
  private final Supplier<SystemLabels> labels;
  private boolean hasCsvHeader;

  /// Shows systems by their stored names.
  public ResultPrinter(PrintWriter out, OutputFormat format) {
    this(out, format, () -> SystemLabels.NONE);
  }

  /// @param labels of the systems that the command has opened so far
  ResultPrinter(PrintWriter out, OutputFormat format, Supplier<SystemLabels> labels) {
    this.labels = labels;
    this.out = out;
    this.format = format;
  }

  /// A column of a table.
  ///
  /// @param right whether it is a number, set flush right
  /// @param wide whether only a wide table has it
  public record Column<T>(
      String title, boolean right, boolean wide, Function<T, @Nullable Object> value) {
    /// A left-aligned column.
    public static <T> Column<T> text(String title, Function<T, @Nullable Object> value) {
      return new Column<>(title, false, false, value);
    }

    /// A column of systems, or of addresses that begin with one. A table shows their labels.
    public static <T> Column<T> system(String title, Function<T, String> value) {
      return text(title, item -> new SystemCell(value.apply(item)));
    }

    /// A right-aligned column.
    public static <T> Column<T> number(String title, Function<T, @Nullable Object> value) {
      return new Column<>(title, true, false, value);
    }

    /// Returns a copy of this column that appears only in wide tables.
    public Column<T> ifWide() {
      return new Column<>(title, right, true, value);
    }
  }

  private record SystemCell(String address) {}

  /// Returns the labels by which text for people names systems. Structured output has their names.
  public SystemLabels labels() {
    return labels.get();
  }

  /// Prints a list, with one line for each item under a heading.
  public <T extends Record> void list(List<T> items, List<Column<T>> columns) {
    if (!structured(items)) {
      table(items, columns);
    }
  }

  /// Prints a table regardless of the format.
  public <T> void table(List<T> items, List<Column<T>> all) {
    var columns =
        all.stream().filter(column -> format == OutputFormat.WIDE || !column.wide()).toList();
    var cells = new ArrayList<Cells>();
    int width = 0;
    for (var column : columns) {
      cells.add(new Cells(column, items, labels()));
      width += cells.getLast().width + GAP;
    }
    var blank = " ".repeat(width).toCharArray();
    var text = new StringBuilder(); // one write, not one for each line
    for (int row = 0; row <= items.size(); row++) {
      text.append(line(cells, row, blank.clone())).append(System.lineSeparator());
    }
    out.print(text);
    out.flush();
  }

  private static String line(List<Cells> columns, int row, char[] line) {
    int begin = 0;
    for (var column : columns) {
      var cell = column.texts[row];
      int padding = column.right ? column.width - cell.length() : 0;
      cell.getChars(0, cell.length(), line, begin + padding);
      begin += column.width + GAP;
    }
    return new String(line).stripTrailing();
  }

  /// A column's title and formatted values.
  private static final class Cells {
    final String[] texts;
    final boolean right;
    int width;

    <T> Cells(Column<T> column, List<T> items, SystemLabels labels) {
      right = column.right();
      texts = new String[items.size() + 1];
      texts[0] = column.title();
      width = column.title().length();
      int row = 1;
      for (var item : items) {
        var value = column.value().apply(item);
        put(row++, value instanceof SystemCell(var address) ? labels.inAddress(address) : value);
      }
    }

    private void put(int row, @Nullable Object value) {
      var text = text(value);
      if (row > 1 && text.equals(texts[row - 1])) { // the common case in a long table
        texts[row] = text;
      } else {
        texts[row] = oneLine(text);
        width = Math.max(width, texts[row].length());
      }
    }

    private static String text(@Nullable Object value) {
      return value == null || value.equals("") ? "-" : value.toString();
    }
  }

  /// Prints one object, with a line for each field.
  public void show(Record item) {
    show(JsonRecordMapper.fields(item));
  }

  /// Prints one object, given as JSON fields.
  public void show(Map<String, @Nullable Object> fields) {
    if (structured(fields)) {
      return;
    }
    var width = fields.keySet().stream().mapToInt(name -> label(name).length()).max().orElse(0);
    fields.forEach((name, value) ->
        out.println(("%-" + (width + 2) + "s%s").formatted(label(name) + ":", field(name, value))));
    out.flush();
  }

  /// `dataUsedBytes` reads "data used".
  private static String label(String name) {
    return name.replaceAll("(Bytes|Seconds)$", "")
        .replaceAll("([A-Z])", " $1")
        .toLowerCase(Locale.ROOT);
  }

  private static String field(String name, @Nullable Object value) {
    return switch (value) {
      case null -> "-";
      case Long bytes when name.endsWith("Bytes") ->
          bytes < 1024
              ? ByteSize.format(bytes)
              : "%s (%d)".formatted(ByteSize.format(bytes), bytes);
      case Long seconds when name.endsWith("Seconds") -> seconds + " s";
      case Double ratio -> String.format(Locale.ROOT, "%.2f", ratio);
      case Boolean truth -> truth ? "yes" : "no";
      case List<?> items ->
          items.isEmpty()
              ? "-"
              : oneLine(String.join(", ", items.stream().map(Object::toString).toList()));
      case String text when text.isEmpty() -> "-";
      case String time when name.endsWith("At") -> oneLine(time.replaceFirst("\\.\\d+Z$", "Z"));
      default -> oneLine(value.toString());
    };
  }

  /// Prints the message, or the result in a structured format.
  public void done(String message, Object result) {
    if (structured(result)) {
      return;
    }
    out.println(sanitize(message));
    out.flush();
  }

  /// Prints the action that a dry run found.
  ///
  /// @param what in the imperative: "create volume 'v' of 10 GiB"
  /// @return the exit code
  public int dryRun(String what) {
    done("would " + what, new DryRunResult(what, true));
    return ExitCode.WOULD_CHANGE.code();
  }

  /// The structured output of a dry run.
  public record DryRunResult(String action, boolean dryRun) {}

  /// Prints the document in a structured format, or else runs `humanReadable`.
  public void document(Object document, Runnable humanReadable) {
    if (!structured(document)) {
      humanReadable.run();
      out.flush();
    }
  }

  /// Like [#document], for one of a series. As CSV, the series is one table with one header.
  ///
  /// @param csvRows must have the same fields throughout the series
  public void nextDocument(
      Object document, List<Map<String, @Nullable Object>> csvRows, Runnable humanReadable) {
    if (format != OutputFormat.CSV) {
      document(document, humanReadable);
      return;
    }
    out.print(sanitize(CsvWriter.write(csvRows, !hasCsvHeader)));
    out.flush();
    hasCsvHeader |= !csvRows.isEmpty();
  }

  /// Prints one sanitized line.
  public void line(String text) {
    out.println(oneLine(text));
  }

  /// Prints commands to paste, or other steps, indented below a heading. Nothing if there are none.
  public void steps(String heading, List<String> steps) {
    if (!steps.isEmpty()) {
      line(heading);
      steps.forEach(step -> line("  " + step));
    }
  }

  /// Replaces terminal control characters, because names and messages come from untrusted hosts.
  /// Keeps line feeds and tabs.
  public static String sanitize(String text) {
    return CONTROL.matcher(text.replace("\r\n", "\n")).replaceAll("?");
  }

  /// Like [#sanitize], but also replaces line feeds and tabs.
  public static String oneLine(String text) {
    return sanitize(text).replace('\n', '?').replace('\t', '?');
  }

  /// JSON or YAML of the same meaning, in which such characters are escaped. Both have them only
  /// within quotes.
  private static String escaped(String document) {
    return CONTROL
        .matcher(document)
        .replaceAll(found ->
            found.group().chars().mapToObj("\\\\u%04x"::formatted).collect(Collectors.joining()));
  }

  private boolean structured(Object value) {
    var tree = format.isHumanReadable() ? null : JsonRecordMapper.toTree(value);
    switch (format) {
      case TABLE, WIDE -> {
        return false;
      }
      case JSON -> out.println(escaped(Json.writePretty(versioned(tree))));
      case YAML -> out.println(escaped(YamlWriter.block(versioned(tree))));
      case CSV -> out.print(sanitize(CsvWriter.write(tree)));
    }
    out.flush();
    return true;
  }

  /// Adds `apiVersion`, and wraps a list in `items`.
  private static Map<String, @Nullable Object> versioned(@Nullable Object tree) {
    var document = new LinkedHashMap<String, @Nullable Object>();
    document.put("apiVersion", API_VERSION);
    if (tree instanceof Map<?, ?> fields) {
      fields.forEach((name, value) -> document.put(name.toString(), value));
    } else {
      document.put("items", tree);
    }
    return document;
  }
}
