package io.lumeo.reports;

import static io.lumeo.reports.HtmlNode.element;
import static io.lumeo.reports.HtmlNode.text;

import io.lumeo.reports.HtmlNode.Element;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Renders a report as one self-contained HTML file, without scripts or requests. It suits wide
/// screens, phones of 360 pixels (rows become cards), light and dark themes, and print.
public final class HtmlReportRenderer extends ReportRenderer {
  private static final String CSS =
      """
      :root{--ink:#1c2328;--soft:#5b6770;--paper:#fff;--card:#f5f7f8;--line:#d5dbdf;--blue:#1f6fb2;
      --band:#a9cdec;--good:#2e7d4f;--warn:#b26a00;--bad:#b3261e;color-scheme:light dark}
      @media (prefers-color-scheme:dark){:root{--ink:#e4e8ea;--soft:#9aa6ae;--paper:#14191d;--card:#1d2429;
      --line:#36424a;--blue:#6db3ec;--band:#27506f;--good:#66c08a;--warn:#e6a23c;--bad:#f2776d}}
      *{box-sizing:border-box}
      body{margin:0 auto;padding:1.2rem;max-width:64rem;font:16px/1.5 system-ui,sans-serif;color:var(--ink);
      background:var(--paper);overflow-wrap:break-word}
      h1{font-size:1.7rem;margin:.2em 0}h2{font-size:1.3rem;margin:1.6em 0 .5em;border-bottom:2px solid var(--line)}
      h3{font-size:1.1rem;margin:1.4em 0 .4em}h4{font-size:1rem;margin:1em 0 .3em}p{margin:.4em 0}
      .soft{color:var(--soft)}.tiles{display:grid;grid-template-columns:repeat(auto-fit,minmax(9.5rem,1fr));gap:.7rem;
      margin:1rem 0}
      .tile,.concern{background:var(--card);border:1px solid var(--line);border-radius:.5rem;padding:.6rem .8rem}
      .tile b{display:block;font-size:1.25rem;line-height:1.3;white-space:nowrap}.concern{margin:.6rem 0;border-left:.4rem solid var(--warn)}
      .concern.critical{border-left-color:var(--bad)}.concern.info{border-left-color:var(--blue)}
      .concern h4{margin:0}.concern ul{margin:.3em 0;padding-left:1.2em}
      code{font:0.9em ui-monospace,monospace}
      .good{color:var(--good)}.warn{color:var(--warn)}.bad{color:var(--bad)}
      table{border-collapse:collapse;width:100%;font-size:.92rem}
      th,td{text-align:left;vertical-align:top;padding:.3rem .6rem .3rem 0;border-bottom:1px solid var(--line)}
      th{color:var(--soft);font-weight:600}td{min-width:4.5rem}
      td:first-child,td:last-child{overflow-wrap:anywhere;min-width:7rem}
      .bar{display:block;width:100%;min-width:5rem;height:.5rem;margin-top:.2rem}
      .track{fill:var(--line)}.bar .good{fill:var(--good)}.bar .warn{fill:var(--warn)}.bar .bad{fill:var(--bad)}
      .charts{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(100%,22rem),1fr));gap:1rem}
      figure{margin:.6rem 0}figcaption{font-size:.9rem}
      .chart{width:100%;height:auto;font:14px system-ui,sans-serif}.chart text{fill:var(--soft)}
      .axis{stroke:var(--soft)}.grid{stroke:var(--line)}.now{stroke:var(--soft);stroke-dasharray:2 3}
      .was,.foreseen{fill:none;stroke:var(--blue);stroke-width:2}.foreseen{stroke-dasharray:6 4}
      .band{fill:var(--band);stroke:none}.size{stroke:var(--bad);stroke-width:1.5}
      @media (max-width:40rem){body{padding:.7rem}thead{display:none}tr{display:block;padding:.4rem 0;
      border-bottom:2px solid var(--line)}td{display:grid;grid-template-columns:7rem 1fr;border:0;padding:.1rem 0}
      td::before{content:attr(data-label);color:var(--soft)}}
      @media print{:root{--ink:#000;--soft:#444;--paper:#fff;--card:#fff;--line:#bbb;--blue:#1f6fb2;--band:#a9cdec;
      --good:#2e7d4f;--warn:#b26a00;--bad:#b3261e;color-scheme:light}body{max-width:none;padding:0;font-size:10.5pt}
      .concern,figure,tr,.tile{break-inside:avoid}h2,h3,h4{break-after:avoid}thead{display:table-header-group}
      @page{margin:1.5cm}}
      """;

  private final ZoneId zone;
  private final Element body = element("body");

  private HtmlReportRenderer(ZoneId zone) {
    this.zone = zone;
  }

  /// Renders the complete HTML document.
  public static String render(ReportData data) {
    var page = new HtmlReportRenderer(data.zone());
    new ReportLayout(data, page).write();
    var head =
        element(
            "head",
            element("meta").with("charset", "utf-8"),
            element("meta")
                .with("name", "viewport")
                .with("content", "width=device-width, initial-scale=1"),
            element("meta")
                .with("http-equiv", "Content-Security-Policy")
                .with("content", "default-src 'none'; style-src 'unsafe-inline'"),
            element("title", data.title()),
            new HtmlNode.Style(CSS));
    var file = new StringBuilder("<!DOCTYPE html>\n");
    element("html", head, page.body).with("lang", "en").writeTo(file);
    return file.append('\n').toString();
  }

  @Override
  void heading(int level, String text) {
    body.add(element("h" + level, text));
  }

  @Override
  void paragraph(Text text) {
    body.add(styled("p", text));
  }

  @Override
  void summary(List<Figure> figures) {
    var tiles = element("div").with("class", "tiles");
    for (var figure : figures) {
      tiles.add(
          element("div", element("b", figure.value()), text(figure.caption()))
              .with("class", "tile"));
    }
    body.add(tiles);
  }

  @Override
  void problem(ReportedProblem problem, String title, String since) {
    var card =
        element(
                "div",
                element("h4", title),
                element("p", problem.meaning()),
                element("p", since).with("class", "soft"))
            .with("class", String.join(" ", "concern", problem.severity().label()));
    var steps =
        problem.nextSteps().stream()
            .map(step ->
                ReportedProblem.isCommand(step)
                    ? element("li", element("code", step))
                    : element("li", step))
            .toList();
    body.add(steps.isEmpty() ? card : card.add(element("ul").addAll(steps)));
  }

  /// Each cell carries its column's title, so that rows can become cards.
  @Override
  void table(List<String> titles, List<List<Text>> rows) {
    var lines = element("tbody");
    for (var row : rows) {
      var cells = element("tr");
      for (var i = 0; i < titles.size(); i++) {
        cells.add(element("td", styled("div", row.get(i))).with("data-label", titles.get(i)));
      }
      lines.add(cells);
    }
    var head = element("tr").addAll(titles.stream().map(title -> element("th", title)).toList());
    body.add(element("table", element("thead", head), lines));
  }

  @Override
  void charts(List<Chart> charts) {
    var figures = new ArrayList<Element>();
    for (var chart : charts) {
      var caption =
          element(
              "figcaption",
              styled("b", Text.name(chart.name())),
              text(": %s. ".formatted(chart.forecast())),
              element("span", chart.confidence()).with("class", "soft"));
      GrowthChart.of(chart.growth(), zone, chart.name())
          .ifPresent(picture -> figures.add(element("figure", picture, caption)));
    }
    if (!figures.isEmpty()) {
      body.add(element("div").with("class", "charts").addAll(figures));
    }
  }

  private static Element styled(String name, Text text) {
    var element = element(name, text.text());
    var style = text.style().name().toLowerCase(Locale.ROOT);
    if (text.bar() != null) {
      return element.add(SvgElements.bar(text.bar(), style));
    }
    return switch (text.style()) {
      case PLAIN -> element;
      case NAME -> element.with("translate", "no");
      case SOFT, GOOD, WARN, BAD -> element.with("class", style);
    };
  }
}
