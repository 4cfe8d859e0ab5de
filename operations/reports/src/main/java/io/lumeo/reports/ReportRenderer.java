package io.lumeo.reports;

import io.lumeo.alerts.DisplayedHealthStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An output format of reports. [ReportLayout] writes the parts in reading order; the format
/// escapes every text.
abstract class ReportRenderer {
  /// A heading; level 1 is the title.
  abstract void heading(int level, String text);

  abstract void paragraph(Text text);

  /// The few figures at the top: each a number with its caption.
  abstract void summary(List<Figure> figures);

  abstract void problem(ReportedProblem problem, String title, String since);

  abstract void table(List<String> titles, List<List<Text>> rows);

  /// Formats without pictures leave them out: the tables have the same facts.
  abstract void charts(List<Chart> charts);

  /// How a text is shown, where the format can. A `NAME` is never translated.
  enum Style {
    PLAIN,
    NAME,
    SOFT,
    GOOD,
    WARN,
    BAD;

    static Style of(DisplayedHealthStatus status) {
      return switch (status) {
        case OK -> GOOD;
        case WARNING -> WARN;
        case CRITICAL -> BAD;
      };
    }
  }

  /// A paragraph or a table cell.
  ///
  /// @param bar how full a bar below it is, 0 to 1, which then takes the style; or null
  record Text(String text, Style style, @Nullable Double bar) {
    Text(String text, Style style) {
      this(text, style, null);
    }

    static Text plain(String text) {
      return new Text(text, Style.PLAIN);
    }

    static Text name(String text) {
      return new Text(text, Style.NAME);
    }
  }

  record Figure(String value, String caption) {}

  /// The usage chart of a pool, with its forecast and confidence.
  record Chart(String name, PoolUsageTrend growth, String forecast, String confidence) {}
}
