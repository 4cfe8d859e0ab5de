package io.lumeo.reports;

import io.lumeo.alerts.MetricUnit;
import io.lumeo.reports.HtmlNode.Element;
import io.lumeo.reports.PoolUsageTrend.Band;
import io.lumeo.reports.PoolUsageTrend.Point;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/// A chart of pool usage: history as a line, forecast as a band around a dashed line, and the
/// pool's size. It is clipped at 1.25 times the size.
final class GrowthChart {
  private static final double WIDTH = 480;
  private static final double HEIGHT = 254;
  private static final double LEFT = 72;
  private static final double RIGHT = 470;
  private static final double TOP = 16;
  private static final double BOTTOM = 196;
  private static final int DATES = 4;
  private static final double MAX_GRID_LINES = 5;
  private static final DateTimeFormatter DAY = DateTimeFormatter.ofPattern("d MMM", Locale.ENGLISH);

  private final PoolUsageTrend growth;
  private final ZoneId zone;
  private final Instant begin;
  private final Instant end;
  private final double size;
  private final double top;

  private GrowthChart(PoolUsageTrend growth, ZoneId zone) {
    this.growth = growth;
    this.zone = zone;
    this.size = (double) growth.sizeBytes();
    this.begin = growth.history().getFirst().at();
    this.end =
        growth.forecast().isEmpty()
            ? growth.history().getLast().at()
            : growth.forecast().getLast().at();
    var peak = growth.history().stream().mapToDouble(Point::bytes).max().orElse(0);
    var forecastPeak = growth.forecast().stream().mapToDouble(Band::high).max().orElse(0);
    this.top =
        Math.max(Math.max(peak, 1), Math.max(size, Math.min(forecastPeak, size * 1.2))) * 1.05;
  }

  /// The chart, if there is enough to draw: two points at different times.
  static Optional<Element> of(PoolUsageTrend growth, ZoneId zone, String name) {
    var history = growth.history();
    if (history.size() < 2 || !history.getFirst().at().isBefore(history.getLast().at())) {
      return Optional.empty();
    }
    return Optional.of(new GrowthChart(growth, zone).draw(name));
  }

  private Element draw(String name) {
    var chart =
        SvgElements.picture(WIDTH, HEIGHT, "Usage of " + name + " over time")
            .with("class", "chart");
    drawSizes(chart);
    drawDates(chart);
    drawForecast(chart);
    chart.add(path(growth.history(), Point::at, Point::bytes, "was"));
    drawCapacity(chart);
    drawLegend(chart);
    return chart;
  }

  private void drawSizes(Element chart) {
    var step = step();
    for (var bytes = 0.0; bytes <= top; bytes += step) {
      chart.add(SvgElements.line(LEFT, y(bytes), RIGHT, y(bytes), bytes == 0 ? "axis" : "grid"));
      chart.add(SvgElements.text(LEFT - 6, y(bytes) + 4, "end", MetricUnit.BYTES.format(bytes)));
    }
    chart.add(SvgElements.line(LEFT, TOP, LEFT, BOTTOM, "axis"));
  }

  /// A round size that gives a handful of lines.
  private double step() {
    var step = 1.0;
    while (top / (step * 1024) > MAX_GRID_LINES) {
      step *= 1024;
    }
    var rounds = new double[] {1, 2, 5, 10, 20, 50, 100, 200, 500};
    for (var round : rounds) {
      if (top / (step * round) <= MAX_GRID_LINES) {
        return step * round;
      }
    }
    return step * 1024;
  }

  private void drawDates(Element chart) {
    var whole = Duration.between(begin, end);
    for (var i = 0; i <= DATES; i++) {
      var at = begin.plus(whole.multipliedBy(i).dividedBy(DATES));
      var anchor = i == 0 ? "start" : i == DATES ? "end" : "middle";
      chart.add(SvgElements.line(x(at), BOTTOM, x(at), BOTTOM + 4, "axis"));
      chart.add(SvgElements.text(x(at), BOTTOM + 18, anchor, DAY.format(at.atZone(zone))));
    }
  }

  private void drawForecast(Element chart) {
    if (growth.forecast().isEmpty()) {
      return;
    }
    var last = growth.history().getLast();
    var bands = new ArrayList<Band>();
    bands.add(new Band(last.at(), last.bytes(), last.bytes(), last.bytes()));
    bands.addAll(growth.forecast());
    var upper = points(bands, Band::at, Band::high);
    var lower = points(bands.reversed(), Band::at, Band::low);
    chart.add(
        HtmlNode.element("polygon").with("points", upper + " " + lower).with("class", "band"));
    chart.add(path(bands, Band::at, Band::middle, "foreseen"));
    chart.add(SvgElements.line(x(last.at()), TOP, x(last.at()), BOTTOM, "now"));
    chart.add(SvgElements.text(x(last.at()) - 4, TOP + 10, "end", "now"));
  }

  private void drawCapacity(Element chart) {
    var height = y(size);
    chart.add(SvgElements.line(LEFT, height, RIGHT, height, "size"));
    chart.add(
        SvgElements.text(
            LEFT + 6,
            Math.max(height - 4, TOP - 4),
            "start",
            "size " + MetricUnit.BYTES.format(size)));
  }

  private void drawLegend(Element chart) {
    var y = HEIGHT - 10;
    chart.add(SvgElements.line(LEFT, y - 4, LEFT + 24, y - 4, "was"));
    chart.add(SvgElements.text(LEFT + 30, y, "start", "in use"));
    if (!growth.forecast().isEmpty()) {
      chart.add(SvgElements.rectangle(LEFT + 90, y - 11, 24, 12, "band"));
      chart.add(SvgElements.line(LEFT + 90, y - 5, LEFT + 114, y - 5, "foreseen"));
      chart.add(SvgElements.text(LEFT + 120, y, "start", "forecast, 80 % interval"));
    }
  }

  private <T> Element path(
      List<T> points, Function<T, Instant> at, ToDoubleFunction<T> bytes, String style) {
    return HtmlNode.element("polyline")
        .with("points", points(points, at, bytes))
        .with("class", style);
  }

  private <T> String points(List<T> points, Function<T, Instant> at, ToDoubleFunction<T> bytes) {
    return points.stream()
        .map(point ->
            SvgElements.number(x(at.apply(point)))
                + ","
                + SvgElements.number(y(bytes.applyAsDouble(point))))
        .collect(Collectors.joining(" "));
  }

  private double x(Instant at) {
    var share =
        (double) Duration.between(begin, at).toMillis() / Duration.between(begin, end).toMillis();
    return LEFT + Math.clamp(share, 0, 1) * (RIGHT - LEFT);
  }

  private double y(double bytes) {
    return BOTTOM - Math.clamp(bytes / top, 0, 1) * (BOTTOM - TOP);
  }
}
