package io.lumeo.reports;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.AlertEvaluator;
import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.AlertState;
import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.UsageThresholds;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.problem.Severity;
import io.lumeo.storage.PoolSpace;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.testing.RecordCopy;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MarkdownReportRendererTest {

  @Test
  void matchesHtmlContent() {
    assertThat(MarkdownReportRenderer.render(SampleReport.week()))
        .startsWith("# Storage of the week\n\nFrom 2026-03-02 07:00")
        .contains("### CRITICAL: Data of pool vg0/pool0 on db1 is 91 % full")
        .contains("- `lvextend -L +10G vg0/pool0`\n- `fstrim -av`\n- Stop the writer.")
        .contains("| System | Pool | Full | Growth | Confidence |\n| --- | --- | --- | --- | --- |")
        .contains("| db1 | vg0/pool0 | data between 2026-03-19 and 2026-04-02")
        .contains("| vg0/snap | classic snapshot | 60 GiB | 1 GiB of 1 GiB (100 %)")
        .contains("| nightly | 2026-03-07 11:00 (overdue) | – | – | 40 |")
        .contains("| 2026-03-09 06:00 on backup, nothing yet on far | 24 |")
        .contains("#### The newest 30 of 40 snapshots of nightly")
        .contains("| nightly-29 | to be deleted | past the 7 daily that are kept |")
        .doesNotContain("nightly-30 ")
        .endsWith("\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a | b",
        "<script>alert(1)</script>",
        "x\n# heading",
        "[click](https://evil.example)",
        "https://evil.example",
        "www.evil.example",
        "@everyone",
        "`code`",
        "\\| escaped"
      })
  void aNameStaysAName(String hostile) {
    var report = MarkdownReportRenderer.render(SampleReport.named(hostile, hostile));
    var harmless = MarkdownReportRenderer.render(SampleReport.named("harmless", "harmless"));
    assertThat(report.lines().count()).isEqualTo(harmless.lines().count());
    assertThat(report.replaceAll("\\\\.", ""))
        .doesNotContain("<script", "](", "https://", "@everyone", "www.")
        .satisfies(text ->
            assertThat(text.lines().map(line -> line.split("\\|", -1).length))
                .isEqualTo(harmless.lines().map(line -> line.split("\\|", -1).length).toList()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      value = {
        "plain vg0/pool_0~plain vg0/pool\\_0",
        "1. first~1\\. first",
        "- item~\\- item",
        "db-1~db-1",
        "12 GiB~12 GiB",
        "a#1~a\\#1"
      })
  void escapesOnlyMarkup(String text, String escaped) {
    assertThat(MarkdownReportRenderer.escape(text)).isEqualTo(escaped);
  }

  @ParameterizedTest
  @CsvSource({"lvs, `lvs`", "a`b, ``a`b``", "`a, `` `a ``", "a``b, ```a``b```"})
  void codeIsFencedByMoreThanItHolds(String code, String fenced) {
    assertThat(MarkdownReportRenderer.code(code)).isEqualTo(fenced);
  }

  @Test
  void rendersCapacityAndBenchmarkTables() {
    for (var report :
        List.of(
            MarkdownReportRenderer.render(SampleReport.week()),
            HtmlReportRenderer.render(SampleReport.week()))) {
      assertThat(report)
          .contains("Capacity planning", "In 12 months", "310 GiB: buy 110 GiB")
          .contains("200 GiB (1 of its parts too new to forecast)")
          .contains("Benchmark results", "write iops 812");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "100, 0, new is out of space: now",
    "96, 0, new is past its threshold: 96 %",
    "10, 96, new is past its threshold: 96 %",
    "85, 0, new is past its threshold: 85 %",
    "10, 0, pools forecast to fill up: not known yet"
  })
  void poolWithoutForecastIsNotReportedSafe(long used, long metadataUsed, String summary) {
    assertThat(reportOf(pool("new", used, metadataUsed, growth(List.of()))))
        .contains("- " + summary + "\n")
        .doesNotContain("not forecast to fill up");
  }

  @Test
  void onlyAReportWithProblemsIsHeadedActionRequired() {
    assertThat(reportOf(pool("new", 10, 0, growth(List.of()))))
        .contains("## Health\n\nNo action required.")
        .doesNotContain("Action required");
    assertThat(MarkdownReportRenderer.render(SampleReport.week()))
        .contains("## Action required\n")
        .doesNotContain("No action required");
  }

  @Test
  void reportsDegradedPoolBeforeAlert() {
    var degraded =
        RecordCopy.of(pool("new", 10, 0, growth(List.of())))
            .set(PoolReport::status)
            .to(DisplayedHealthStatus.WARNING)
            .build();
    assertThat(reportOf(degraded)).contains("is not healthy").doesNotContain("No action required");
  }

  @Test
  void reportsFullPoolBeforeAlert() {
    assertThat(reportOf(pool("new", 100, 0, growth(List.of()))))
        .contains("No alert is raised, but new is out of space.")
        .doesNotContain("No action required");
  }

  @Test
  void theSummaryNamesTheMostUrgentPool() {
    var dated = pool("old", 50, 0, SampleReport.growth());
    var steady = pool("steady", 50, 0, growth(SampleReport.growth().forecast()));

    assertThat(reportOf(dated, pool("new", 96, 0, growth(List.of()))))
        .contains("new is past its threshold");
    assertThat(reportOf(dated, pool("new", 85, 0, growth(List.of())))).contains("old may be full");
    assertThat(reportOf(steady)).contains("pools forecast to fill up: none");
  }

  private static PoolUsageTrend growth(List<PoolUsageTrend.Band> forecast) {
    return new PoolUsageTrend(100, SampleReport.growth().history(), forecast, 0, null, "low", "");
  }

  private static PoolReport pool(String name, long used, long metadataUsed, PoolUsageTrend growth) {
    var levels = new UsageThresholds(0.8, 0.9);
    return new PoolReport(
        name,
        "pool",
        PoolSpace.of(new SpaceUsage(100, used), 0),
        levels,
        new SpaceUsage(100, metadataUsed),
        levels,
        HealthStatus.ok(),
        DisplayedHealthStatus.OK,
        growth);
  }

  private static String reportOf(PoolReport... pools) {
    var host =
        new HostReport(
            "db1",
            true,
            SampleReport.NOW,
            List.of(pools),
            List.of(),
            List.of(),
            List.of(),
            List.of());
    return MarkdownReportRenderer.render(
        RecordCopy.of(SampleReport.empty()).set(ReportData::hosts).to(List.of(host)).build());
  }

  @Test
  void convertsAlertToProblem() {
    var labels = new TreeMap<>(Map.of("host", "db1", "vg", "vg0", "pool", "", "lv", "snap"));
    var full = MetricSample.of("lumeo_snapshot_cow_used_ratio", labels, 0.95);
    var notice =
        AlertEvaluator.evaluate(
                AlertState.empty(),
                List.of(MetricSample.of("lumeo_host_up", Map.of("host", "db1"), 1), full),
                AlertSettings.defaults(),
                SampleReport.NOW)
            .firing()
            .getFirst();
    assertThat(ReportedProblem.of(notice))
        .satisfies(concern -> {
          assertThat(concern.host()).isEqualTo("db1");
          assertThat(concern.severity()).isEqualTo(Severity.CRITICAL);
          assertThat(concern.title()).contains("vg0/snap").contains("95 %");
          assertThat(concern.nextSteps()).isNotEmpty();
          assertThat(concern.since()).isEqualTo(SampleReport.NOW);
        });
  }
}
