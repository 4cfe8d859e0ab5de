package io.lumeo.benchmarks.report;

import io.lumeo.benchmarks.BenchmarkResult;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.List;
import java.util.stream.Stream;

/// Renders `docs/benchmarks.md`.
///
/// @param date the date of the run
/// @param machine a description of the machine
public record BenchmarkReport(LocalDate date, List<String> machine) {
  static final String TABLE_HEADER =
      "| measurement : peer | medians | result | target | |\n| --- | --- | --- | --- | --- |\n";

  private static final String CHART = "images/benchmarks.svg";
  private static final String MACHINE = "## The machine";
  private static final String METHODOLOGY = "## Methodology";

  /// A titled table of results.
  public record Section(String title, List<BenchmarkResult> figures) {}

  /// Renders the results with the hand-written introduction, methodology and remarks, which are
  /// resources. A remark starts with `- **` and a prefix of the result name. Missed targets without
  /// a remark are flagged.
  public String text(List<Section> sections) throws IOException {
    var text = new StringBuilder(MACHINE).append("\n\nMeasured on ").append(date).append(".\n\n");
    machine.forEach(line -> text.append("- ").append(line).append('\n'));
    sections.forEach(section -> text.append(text(section, "")));
    return page(text.toString());
  }

  /// Returns the page with one section replaced and annotated with its own date and machine.
  public String renewed(String page, Section section) throws IOException {
    var text = text(section, "Measured on %s: %s.\n\n".formatted(date, String.join("; ", machine)));
    var measured = measured(page);
    var begin = measured.indexOf(heading(section));
    if (begin < 0) {
      return page(measured + text.substring(1));
    }
    var next = measured.indexOf("\n## ", begin + 1);
    var rest = next < 0 ? "" : measured.substring(next);
    return page(measured.substring(0, begin) + text + rest);
  }

  /// Writes a page and its chart, with the current summary and hand-written parts.
  public static void write(Path file, String page) throws IOException {
    var measured = measured(page);
    Files.writeString(file, page(measured));
    Files.writeString(file.resolveSibling(CHART), new BenchmarkSummary(measured).chart());
  }

  private static String measured(String page) {
    return page.substring(page.indexOf(MACHINE), page.indexOf(METHODOLOGY));
  }

  private static String heading(Section section) {
    return "\n## " + section.title() + "\n";
  }

  private static String text(Section section, String when) {
    var text = new StringBuilder(heading(section)).append('\n').append(when);
    text.append(TABLE_HEADER);
    section.figures().forEach(figure -> text.append(figure.row()).append('\n'));
    return text.toString();
  }

  private static String page(String measured) throws IOException {
    var remarks = resource("remarks.md");
    var text = new StringBuilder(resource("introduction.md")).append('\n');
    text.append(new BenchmarkSummary(measured).table());
    text.append("\n![The results of the table, relative to their targets](" + CHART + ")\n\n");
    text.append(measured.strip()).append("\n\n");
    text.append(resource("methodology.md")).append('\n').append(remarks);
    missed(measured)
        .filter(what -> !isExplained(what, remarks))
        .forEach(what ->
            text.append("- **")
                .append(what)
                .append("** missed its target; ")
                .append("the reason is not known yet.\n"));
    return text.toString();
  }

  /// Returns the names of the results that missed their targets.
  private static Stream<String> missed(String measured) {
    return measured
        .lines()
        .filter(line -> line.endsWith("| **missed** |"))
        .map(line -> line.substring(2, line.indexOf(" |")));
  }

  private static boolean isExplained(String what, String remarks) {
    return remarks
        .lines()
        .filter(line -> line.startsWith("- **"))
        .map(line -> line.substring(4, line.indexOf("**", 4)))
        .anyMatch(what::startsWith);
  }

  private static String resource(String name) throws IOException {
    try (var stream = BenchmarkReport.class.getResourceAsStream(name)) {
      if (stream == null) {
        throw new IOException("resource " + name + " is missing");
      }
      return new String(stream.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
