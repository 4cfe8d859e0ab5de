package io.lumeo.cli.operations;

import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.iostat.IoStatReport;
import io.lumeo.storage.iostat.IoStatRow;
import io.lumeo.storage.iostat.OperationRates;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Prints consecutive I/O reports in any format. Below a table, a note is printed when it first
/// applies.
final class IoStatFormatter {
  private static final String UNKNOWN = "n/a";
  private static final String NONE = "-";

  private static final List<Column<IoStatRow>> COLUMNS =
      List.of(
          Column.text("NAME", IoStatFormatter::name),
          column("R/S", IoStatRow::read, IoStatFormatter::requests),
          column("W/S", IoStatRow::write, IoStatFormatter::requests),
          column("F/S", IoStatRow::flush, IoStatFormatter::requests),
          column("READ/S", IoStatRow::read, it -> HumanFormat.bytes(it.bytesPerSecond())),
          column("WRITE/S", IoStatRow::write, it -> HumanFormat.bytes(it.bytesPerSecond())),
          column("R-WAIT", IoStatRow::read, it -> latency(it, it.meanSeconds())),
          column("W-WAIT", IoStatRow::write, it -> latency(it, it.meanSeconds())),
          column("F-WAIT", IoStatRow::flush, it -> latency(it, it.meanSeconds())),
          column("R-P99", IoStatRow::read, it -> latency(it, it.p99Seconds())),
          column("W-P99", IoStatRow::write, it -> latency(it, it.p99Seconds())),
          column("F-P99", IoStatRow::flush, it -> latency(it, it.p99Seconds())),
          Column.number("LIMIT", row -> limit(row.throttledRatio())),
          Column.number("STALL", row -> stall(row.stalledSeconds())));

  private final ResultPrinter printer;
  private @Nullable List<String> printedNotes;

  IoStatFormatter(ResultPrinter printer) {
    this.printer = printer;
  }

  void print(IoStatReport report) {
    var csvRows = report.rows().stream().map(row -> csvRow(report, row)).toList();
    printer.nextDocument(report, csvRows, () -> printTable(report));
  }

  /// Unknown rates have empty cells, so that all reports have the same columns.
  private static Map<String, @Nullable Object> csvRow(IoStatReport report, IoStatRow row) {
    var cells = new LinkedHashMap<String, @Nullable Object>();
    cells.put("endedAt", JsonRecordMapper.toTree(report.endedAt()));
    cells.put("intervalSeconds", report.intervalSeconds());
    cells.putAll(JsonRecordMapper.fields(row));
    var unknown = new LinkedHashMap<String, @Nullable Object>();
    for (var figure : OperationRates.class.getRecordComponents()) {
      unknown.put(figure.getName(), null);
    }
    List.of("read", "write", "flush").forEach(operation -> cells.putIfAbsent(operation, unknown));
    return cells;
  }

  private void printTable(IoStatReport report) {
    var known = printedNotes;
    if (known != null) {
      printer.line("");
    }
    printer.line(report.endedAt().truncatedTo(ChronoUnit.SECONDS).toString());
    printer.table(report.rows(), COLUMNS);
    report.notes().stream()
        .filter(note -> known == null || !known.contains(note))
        .forEach(note -> printer.line("note: " + note));
    printedNotes = report.notes();
  }

  private static Column<IoStatRow> column(
      String title,
      Function<IoStatRow, @Nullable OperationRates> operation,
      Function<OperationRates, String> figure) {
    return Column.number(
        title,
        row -> {
          var rates = operation.apply(row);
          return rates == null ? UNKNOWN : figure.apply(rates);
        });
  }

  private static String name(IoStatRow row) {
    return switch (row.kind()) {
      case POOL -> row.name();
      case VOLUME -> "  " + row.name();
      case DISK -> "  disk " + (row.detail().isEmpty() ? "" : row.detail() + "/") + row.name();
      case JOB -> "  job " + row.name() + " " + row.detail();
    };
  }

  /// A low rate is not rounded to 0.
  private static String requests(OperationRates rates) {
    var perSecond = rates.perSecond();
    if (perSecond == null) {
      return UNKNOWN;
    }
    return perSecond > 0 && perSecond < 1 ? "<1" : Long.toString(Math.round(perSecond));
  }

  private static String latency(OperationRates rates, @Nullable Double seconds) {
    if (seconds != null) {
      return time(seconds);
    }
    return Objects.equals(rates.perSecond(), 0.0) ? NONE : UNKNOWN;
  }

  private static String limit(@Nullable Double ratio) {
    return ratio == null || ratio == 0 ? NONE : (long) Math.ceil(100 * ratio) + "%";
  }

  private static String stall(@Nullable Double seconds) {
    return seconds == null ? NONE : time(seconds);
  }

  private static String time(double seconds) {
    if (seconds < 1e-3) {
      return Math.round(seconds * 1e6) + "us";
    }
    double value = seconds < 1 ? seconds * 1e3 : seconds;
    return String.format(
        Locale.ROOT, value < 10 ? "%.1f%s" : "%.0f%s", value, seconds < 1 ? "ms" : "s");
  }
}
