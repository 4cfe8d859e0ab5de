package io.lumeo.reports;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Renders a report as GitHub-flavoured Markdown, for tickets and chats. Text is escaped, so it
/// cannot become a heading, table border, link or tag.
public final class MarkdownReportRenderer extends ReportRenderer {
  private static final Pattern SPECIAL = Pattern.compile("[\\\\`*_\\[\\]<>|~&#@!]");
  private static final Pattern LINK = Pattern.compile("(?i)(://|www\\.)");
  private static final Pattern MARK = Pattern.compile("^(\\s*)([-+=]|\\d+[.)])");
  private static final Pattern INVISIBLE =
      Pattern.compile("[\\p{Cc}\\u2028\\u2029\\u202a-\\u202e\\u2066-\\u2069]");

  private final List<String> blocks = new ArrayList<>();

  private MarkdownReportRenderer() {}

  /// Renders the complete Markdown document.
  public static String render(ReportData data) {
    var page = new MarkdownReportRenderer();
    new ReportLayout(data, page).write();
    return String.join("\n\n", page.blocks) + "\n";
  }

  @Override
  void heading(int level, String text) {
    blocks.add("#".repeat(level) + " " + escape(text));
  }

  @Override
  void paragraph(Text text) {
    blocks.add(escape(text.text()));
  }

  @Override
  void summary(List<Figure> figures) {
    list(figures.stream().map(figure -> escape(figure.caption() + ": " + figure.value())).toList());
  }

  @Override
  void problem(ReportedProblem problem, String title, String since) {
    heading(3, title);
    blocks.add(escape(problem.meaning() + " " + since));
    list(
        problem.nextSteps().stream()
            .map(step -> ReportedProblem.isCommand(step) ? code(step) : escape(step))
            .toList());
  }

  @Override
  void table(List<String> titles, List<List<Text>> rows) {
    var lines = new ArrayList<String>();
    lines.add(row(titles));
    lines.add("| --- ".repeat(titles.size()) + "|");
    rows.forEach(cells -> lines.add(row(cells.stream().map(Text::text).toList())));
    blocks.add(String.join("\n", lines));
  }

  @Override
  void charts(List<Chart> charts) {}

  private void list(List<String> items) {
    if (!items.isEmpty()) {
      blocks.add("- " + String.join("\n- ", items));
    }
  }

  private static String row(List<String> cells) {
    return cells.stream()
        .map(MarkdownReportRenderer::escape)
        .collect(Collectors.joining(" | ", "| ", " |"));
  }

  static String escape(String text) {
    var plain = INVISIBLE.matcher(text).replaceAll(" ");
    var special = SPECIAL.matcher(plain).replaceAll("\\\\$0");
    var unlinked =
        LINK.matcher(special)
            .replaceAll(link ->
                link.group().equals("://") ? "\\\\://" : link.group().replace(".", "\\\\."));
    return MARK.matcher(unlinked)
        .replaceAll(mark -> {
          var sign = mark.group(2);
          return mark.group(1)
              + sign.substring(0, sign.length() - 1)
              + "\\\\"
              + sign.substring(sign.length() - 1);
        });
  }

  /// Wraps the text in a code span with enough backticks.
  static String code(String text) {
    var plain = INVISIBLE.matcher(text).replaceAll(" ");
    var fence = "`";
    while (plain.contains(fence)) {
      fence += "`";
    }
    var space = plain.startsWith("`") || plain.endsWith("`") ? " " : "";
    return fence + space + plain + space + fence;
  }
}
