package io.lumeo.benchmarks.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.benchmarks.BenchmarkResult;
import java.io.IOException;
import java.time.LocalDate;
import java.util.List;
import org.junit.jupiter.api.Test;

class BenchmarkReportTest {
  private static final String UNKNOWN = "missed its target; the reason is not known yet";

  @Test
  void missedTargetWithoutRemarkIsFlagged() throws IOException {
    assertThat(page("a thing never remarked on", 0.5))
        .contains("**missed**")
        .contains("- **a thing never remarked on** " + UNKNOWN);
  }

  @Test
  void missedTargetIsExplainedByItsRemark() throws IOException {
    assertThat(page("256 KiB sequential read : qemu-nbd qcow2", 1.2))
        .contains("**missed**")
        .contains("- **256 KiB sequential**")
        .doesNotContain(UNKNOWN);
  }

  @Test
  void metTargetNeedsNoRemark() throws IOException {
    assertThat(page("a thing never remarked on", 1.6))
        .contains("| reached |")
        .doesNotContain(UNKNOWN);
  }

  @Test
  void aSectionThatIsMeasuredAgainTakesItsPlace() throws IOException {
    var old = page("a thing never remarked on", 0.5);
    var report = new BenchmarkReport(LocalDate.of(2026, 12, 19), List.of("processor: two"));
    var figure =
        new BenchmarkResult("another", "1/s", 2, "×", new BenchmarkResult.Target.AtLeast(1.5));

    var added = report.renewed(old, new BenchmarkReport.Section("The server", List.of(figure)));
    assertThat(added)
        .startsWith(old.substring(0, old.indexOf("\n## Methodology")))
        .contains("## The server\n\nMeasured on 2026-12-19: processor: two.\n\n| measurement")
        .contains("- **a thing never remarked on** " + UNKNOWN);

    var renewed = report.renewed(added, new BenchmarkReport.Section("Over NBD", List.of(figure)));
    assertThat(renewed).doesNotContain("a thing never remarked on").containsOnlyOnce("## Over NBD");
    assertThat(report.renewed(renewed, new BenchmarkReport.Section("Over NBD", List.of(figure))))
        .isEqualTo(renewed);
  }

  @Test
  void summaryRepeatsTheLatestResult() throws IOException {
    var name = "S3 ListObjectsV2 : MinIO";
    var old = page("another", 1);
    assertThat(summary(old))
        .contains("| " + name + " | not measured |")
        .doesNotContain("another |");

    var figure = new BenchmarkResult(name, "2/s", 2, "×", new BenchmarkResult.Target.AtLeast(1));
    var renewed =
        new BenchmarkReport(LocalDate.of(2026, 12, 19), List.of())
            .renewed(old, new BenchmarkReport.Section("S3", List.of(figure)));
    assertThat(summary(renewed)).contains(figure.row());
  }

  @Test
  void chartShowsALongerTimeAsWorse() {
    var figure =
        new BenchmarkResult(
            "a million files listed : HDFS", "3 s", 3, "×", new BenchmarkResult.Target.AtMost(1.5));
    assertThat(new BenchmarkSummary(figure.row()).chart()).contains("h-90\"", ">3.00×<");
  }

  private static String summary(String page) {
    return page.substring(0, page.indexOf("## The machine"));
  }

  private static String page(String what, double ratio) throws IOException {
    var figure =
        new BenchmarkResult(
            what, "2/s beside 1/s", ratio, "×", new BenchmarkResult.Target.AtLeast(1.5));
    return new BenchmarkReport(LocalDate.of(2026, 11, 27), List.of("processor: one"))
        .text(List.of(new BenchmarkReport.Section("Over NBD", List.of(figure))));
  }
}
