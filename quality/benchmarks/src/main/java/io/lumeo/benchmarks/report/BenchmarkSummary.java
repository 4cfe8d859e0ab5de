package io.lumeo.benchmarks.report;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The table and the chart that open the page. Both repeat selected rows of the results, so they
/// stay current when only one part is measured again.
///
/// @param results the text of the result tables
record BenchmarkSummary(String results) {
  private static final List<String> NAMES =
      Stream.of(
              Stream.of(
                  "512 MiB streamed and flushed : Ceph, secure",
                  "512 MiB read as a stream : Ceph, secure",
                  "4 KiB random read, depth 1 : Ceph, secure",
                  "4 KiB random read, depth 16 : Ceph, secure",
                  "4 KiB random write, each flushed, depth 1, just after a snapshot : without a snapshot",
                  "4 KiB random write, each flushed, depth 16, just after a snapshot : without a snapshot"),
              s3("MinIO"),
              s3("SeaweedFS"),
              Stream.of(
                  "a million files listed : HDFS",
                  "4 KiB flushed write, mapped blocks, depth 16 : raw file, fdatasync",
                  "4 KiB flushed write, new blocks, depth 16 : raw file, fdatasync"))
          .flatMap(names -> names)
          .toList();

  // The layout of the chart, in pixels. Its axis is logarithmic, from a quarter of the target to
  // four times the target.
  private static final int WIDTH = 1000;
  private static final int ROW_HEIGHT = 20;
  private static final int TOP = 30;
  private static final int TARGET_X = 750;
  private static final int DOUBLING_WIDTH = 90;
  private static final int DOUBLINGS = 2;

  String table() {
    return NAMES.stream()
        .map(name -> row(name).orElse("| %s | not measured | – |  |  |".formatted(name)))
        .collect(Collectors.joining("\n", BenchmarkReport.TABLE_HEADER, "\n"));
  }

  /// Returns an SVG image with a bar for each measured row, from the target to the result.
  String chart() {
    var rows = NAMES.stream().flatMap(name -> row(name).stream()).toList();
    int height = TOP + ROW_HEIGHT * rows.size() + 10;
    var svg = new StringBuilder();
    svg.append(
        """
        <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">
        <rect width="100%%" height="100%%" fill="white"/>
        """
            .formatted(WIDTH, height));
    var ticks = List.of("4× worse", "2× worse", "target", "2× better", "4× better");
    for (int tick = 0; tick < ticks.size(); tick++) {
      svg.append(
          """
          <path d="M%1$d %2$dV%3$d" stroke="#ccc"/><text x="%1$d" y="20" text-anchor="middle">%4$s</text>
          """
              .formatted(
                  TARGET_X + (tick - DOUBLINGS) * DOUBLING_WIDTH, TOP, height, ticks.get(tick)));
    }
    for (int index = 0; index < rows.size(); index++) {
      svg.append(bar(rows.get(index), TOP + ROW_HEIGHT * index));
    }
    return svg.append("</svg>\n").toString();
  }

  private Optional<String> row(String name) {
    return results.lines().filter(line -> line.startsWith("| " + name + " |")).findFirst();
  }

  /// @param row `| name | medians | result | target | verdict |`
  private static String bar(String row, int y) {
    var cells = row.split(" *\\| *", -1);
    double doublings = Math.log(number(cells[3]) / number(cells[4])) / Math.log(2);
    double lead = cells[4].startsWith("≤") ? -doublings : doublings;
    double width = DOUBLING_WIDTH * Math.clamp(lead, -DOUBLINGS, DOUBLINGS);
    return """
    <g transform="translate(0 %d)"><text x="%d" y="14" text-anchor="end">%s</text>\
    <path d="M%d 10h%.0f" stroke="%s" stroke-width="14"/><text x="%d" y="14" text-anchor="end">%s</text></g>
    """
        .formatted(
            y,
            TARGET_X - DOUBLINGS * DOUBLING_WIDTH - 10,
            cells[1],
            TARGET_X,
            width,
            cells[5].equals("reached") ? "#0072b2" : "#d55e00",
            WIDTH - 10,
            cells[3]);
  }

  private static double number(String cell) {
    return Double.parseDouble(cell.replaceAll("[^0-9.]", ""));
  }

  private static Stream<String> s3(String peer) {
    return Stream.of(
            "PUT 4 KiB, 1 client",
            "PUT 4 KiB, 16 clients",
            "GET 4 KiB, 1 client",
            "GET 4 KiB, 16 clients",
            "PUT 16 MiB, 2 clients",
            "GET 16 MiB, 2 clients",
            "ListObjectsV2")
        .map(workload -> "S3 " + workload + " : " + peer);
  }
}
