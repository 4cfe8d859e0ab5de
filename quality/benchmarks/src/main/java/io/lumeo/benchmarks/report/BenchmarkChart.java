package io.lumeo.benchmarks.report;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import java.util.List;
import java.util.regex.Pattern;

/// A bar chart of one part's rates, relative to one peer.
///
/// @param peer the peer's name in the results
/// @param image names the file
record BenchmarkChart(String part, String peer, String title, String image) {
  // The layout, in pixels. The axis is logarithmic.
  private static final int WIDTH = 1000;
  private static final int ROW_HEIGHT = 24;
  private static final int TOP = 30;
  private static final int PEER_X = 585;
  private static final int DOUBLING_WIDTH = 50;
  private static final int DOUBLINGS = 3;

  /// Excludes the results for which less is better.
  private static final Pattern COST = Pattern.compile("CPU time|memory");

  BenchmarkChart(String part, String peer, String title) {
    this(part, peer, title, part);
  }

  String file() {
    return "images/benchmark-" + image + ".svg";
  }

  List<BenchmarkResult> rates(BenchmarkRun run) {
    return run.results().stream()
        .filter(it -> run.part().equals(part) && it.what().endsWith(" : " + peer))
        .filter(it -> !Double.isNaN(it.value()) && !COST.matcher(it.what()).find())
        .toList();
  }

  String svg(BenchmarkRun run) {
    var rates = rates(run);
    int bottom = TOP + ROW_HEIGHT * rates.size();
    var svg =
        new StringBuilder(
            """
            <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">
            <rect width="100%%" height="100%%" fill="white"/><text x="10" y="20" fill="#666">build: %s</text>
            """
                .formatted(WIDTH, bottom + 10, escape(run.build())));
    for (int tick = -DOUBLINGS; tick <= DOUBLINGS; tick++) {
      svg.append(
          """
          <path d="M%1$d %2$dV%3$d" stroke="#ccc"/><text x="%1$d" y="20" text-anchor="middle">%4$s</text>
          """
              .formatted(
                  PEER_X + tick * DOUBLING_WIDTH,
                  TOP,
                  bottom,
                  tick < 0 ? "1/" + (1 << -tick) : (1 << tick) + "×"));
    }
    for (int row = 0; row < rates.size(); row++) {
      svg.append(bar(rates.get(row), TOP + ROW_HEIGHT * row));
    }
    return svg.append("</svg>\n").toString();
  }

  private String bar(BenchmarkResult rate, int y) {
    var target =
        rate.target() instanceof Target.AtLeast(double least)
            ? "<path d=\"M%d 1v22\" stroke=\"black\" stroke-width=\"2\"/>".formatted(x(least))
            : "";
    return """
    <g transform="translate(0 %d)"><text x="%d" y="16" text-anchor="end">%s</text>\
    <path d="M%d 12H%d" stroke="%s" stroke-width="14"/>%s<text x="%d" y="16">%s (%s)</text></g>
    """
        .formatted(
            y,
            PEER_X - DOUBLINGS * DOUBLING_WIDTH - 10,
            escape(rate.what().replace(" : " + peer, "")),
            PEER_X,
            x(rate.value()),
            rate.value() >= 1 ? "#0072b2" : "#d55e00",
            target,
            PEER_X + DOUBLINGS * DOUBLING_WIDTH + 10,
            rate.quantity(),
            escape(rate.measured().replace(" beside ", " : ")));
  }

  private static long x(double ratio) {
    return PEER_X
        + Math.round(
            DOUBLING_WIDTH * Math.clamp(Math.log(ratio) / Math.log(2), -DOUBLINGS, DOUBLINGS));
  }

  private static String escape(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;");
  }
}
