package io.lumeo.alerts.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.AlertFixtures;
import io.lumeo.alerts.InventoryFixtures;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class PrometheusMetricsPageTest {
  private static final Path DOCUMENT = Path.of("docs/reference/metrics.md");
  private static final Instant NOW = InventoryFixtures.TAKEN.plusSeconds(30);

  /// The documentation is the contract: renaming or removing a metric must change it.
  @Test
  void everyMetricIsInTheDocument() throws IOException {
    var document = document();
    var file = RepositoryPaths.path(DOCUMENT);
    if (!System.getProperty("rewrite", "").isBlank()) {
      Files.writeString(file, document);
    }
    assertThat(file).as("written anew with -Drewrite").hasContent(document);
  }

  private static String document() {
    var text = new StringBuilder();
    text.append(
        """
        # Metrics of the agent

        What `/metrics` of the agent says, in Prometheus' text format, with a token on the server's port, or to every local user
        on the loopback port that `metrics.port` of the configuration opens. The values are collected at each poll; fetching
        them makes nobody look at storage, and `lumeo_scrape_age_seconds` says how old they are. Alert rules for them are
        in [prometheus/lumeo.rules.yaml](../prometheus/lumeo.rules.yaml), dashboards in `grafana`.

        The agent's [I/O figures](../how-to/slow.md) below are those of the last poll. For volumes that Lumeo serves over NBD, `/metrics` of the server has the counters
        `lumeo_export_reads_total`, `lumeo_export_writes_total`, `lumeo_export_read_bytes_total` and
        `lumeo_export_written_bytes_total`, by `pool` and `export`, once an export is used. Take their `rate()`. A volume with
        [I/O limits](../how-to/volumes.md#io-limits) has `lumeo_export_max_iops` and `lumeo_export_max_bytes_per_second`; `lumeo_export_throttled_seconds_total`
        grows while its clients wait. The histograms `lumeo_export_request_duration_seconds` and `lumeo_disk_request_duration_seconds` have the label
        `op`: `read`, `write` or `flush`. A request that hangs is in neither yet, but in `lumeo_export_oldest_request_seconds` and
        `lumeo_disk_oldest_request_seconds`.

        | metric | type | labels | meaning |
        | --- | --- | --- | --- |
        """);
    for (var family : Metric.values()) {
      text.append(
          "| `%s` | %s | %s | %s |\n"
              .formatted(
                  family.id(),
                  family.type().name().toLowerCase(Locale.ROOT),
                  family.labels().stream()
                      .map(label -> "`" + label + "`")
                      .collect(Collectors.joining(", ")),
                  family.help()));
    }
    return text.append(COMING_FROM_OTHERS).toString();
  }

  /// Lumeo's equivalents of the queries written for other exporters.
  private static final String COMING_FROM_OTHERS =
      """

      ## Coming from another exporter

      Shares are 0 to 1 here and 0 to 100 there. Ours carry names (`host`, `vg`, `pool`, `lv`); where a query there goes
      by uuid, `lumeo_lv_info` and `lumeo_thin_pool_info` hold the uuid of each, to be joined with `* on (host, vg, pool, lv)
      group_left (uuid)`.

      | there | here |
      | --- | --- |
      | **prometheus-lvm-exporter** | |
      | `lvm_vg_free_bytes{vg_uuid}` | `lumeo_vg_free_bytes` |
      | `lvm_pv_free_bytes` | the sum is `lumeo_vg_free_bytes`; of missing devices `lumeo_vg_missing_pvs` tells |
      | `lvm_lv_size_bytes{lv_uuid}` | `lumeo_lv_size_bytes`; of a thin pool `lumeo_thin_pool_data_size_bytes` |
      | `lvm_lv_data_percent` of a thin pool | `100 * lumeo_thin_pool_data_used_bytes / lumeo_thin_pool_data_size_bytes` |
      | `lvm_lv_data_percent` of a thin volume | `100 * lumeo_lv_mapped_bytes / lumeo_lv_size_bytes` |
      | `lvm_lv_data_percent` of a classic snapshot | `100 * lumeo_snapshot_cow_used_ratio` |
      | `lvm_lv_metadata_percent` | `100 * lumeo_thin_pool_metadata_used_bytes / lumeo_thin_pool_metadata_size_bytes` |
      | `lvm_lv_check_needed` | `lumeo_thin_pool_state{state="needs_check"}` |
      | `lvm_lv_health_status` | `lumeo_thin_pool_state`, `lumeo_snapshot_invalid` |
      | `lvm_lv_info` | `lumeo_lv_info` |
      | **node_exporter with `lvm-prom-collector`** | |
      | `node_lvm_vg_free_bytes{vgroup}` | `lumeo_vg_free_bytes` |
      | `node_lvm_thin_pools_allocated{uuid,vgroup}` | `100 * lumeo_thin_pool_data_used_bytes / lumeo_thin_pool_data_size_bytes` |
      | `node_lvm_thin_pools_metadata{uuid,vgroup}` | `100 * lumeo_thin_pool_metadata_used_bytes / lumeo_thin_pool_metadata_size_bytes` |
      | `node_lvm_snapshots_allocated{uuid,vgroup}` | `100 * lumeo_snapshot_cow_used_ratio` |
      | `node_filesystem_avail_bytes`, `node_filesystem_size_bytes` | `lumeo_filesystem_avail_bytes`, `lumeo_filesystem_size_bytes`, of file systems on volumes |
      | **TopoLVM** | |
      | `topolvm_volumegroup_size_bytes`, `topolvm_volumegroup_available_bytes` | `lumeo_vg_size_bytes`, `lumeo_vg_free_bytes` |
      | `topolvm_thinpool_size_bytes` | `lumeo_thin_pool_data_size_bytes` |
      | `topolvm_thinpool_data_percent`, `topolvm_thinpool_metadata_percent` | as `lvm_lv_data_percent` and `lvm_lv_metadata_percent` |
      | `topolvm_thinpool_overprovisioned_available` | `2 * lumeo_thin_pool_data_size_bytes - ignoring (scope) lumeo_thin_pool_virtual_bytes{scope="no_snapshots"}`, where 2 is the ratio that you allow |
      """;

  @Test
  void thirdPartyMetricsHaveLumeoEquivalents() {
    var names = Stream.of(Metric.values()).map(Metric::id).toList();
    assertThat(Pattern.compile("lumeo_\\w+").matcher(COMING_FROM_OTHERS).results())
        .isNotEmpty()
        .allMatch(name -> names.contains(name.group()));
  }

  @Test
  void documentedMetricNamesExist() {
    assertThat(Stream.of(Metric.values()).map(Metric::id))
        .doesNotHaveDuplicates()
        .contains(
            "lumeo_host_up",
            "lumeo_scrape_duration_seconds",
            "lumeo_vg_size_bytes",
            "lumeo_vg_free_bytes",
            "lumeo_vg_missing_pvs",
            "lumeo_thin_pool_data_size_bytes",
            "lumeo_thin_pool_data_used_bytes",
            "lumeo_thin_pool_metadata_size_bytes",
            "lumeo_thin_pool_metadata_used_bytes",
            "lumeo_thin_pool_chunk_size_bytes",
            "lumeo_thin_pool_virtual_bytes",
            "lumeo_thin_pool_state",
            "lumeo_thin_pool_time_to_full_seconds",
            "lumeo_lv_size_bytes",
            "lumeo_lv_info",
            "lumeo_snapshot_created_timestamp_seconds",
            "lumeo_snapshot_cow_used_ratio",
            "lumeo_snapshot_invalid",
            "lumeo_filesystem_size_bytes",
            "lumeo_filesystem_avail_bytes",
            "lumeo_policy_last_success_timestamp_seconds",
            "lumeo_policy_runs_total",
            "lumeo_policy_overdue",
            "lumeo_verify_last_success_timestamp_seconds",
            "lumeo_operations_total",
            "lumeo_operation_duration_seconds",
            "lumeo_trim_reclaimed_bytes_total",
            "lumeo_alerts_sent_total",
            "lumeo_build_info");
  }

  @Test
  void aPageThatNothingWasCollectedForIsEmpty() {
    assertThat(new PrometheusMetricsPage().text(NOW)).isEmpty();
  }

  @Test
  void everyKindOfMetricIsWrittenAsPrometheusWantsIt() {
    assertThat(page(everything()))
        .contains("# TYPE lumeo_vg_size_bytes gauge")
        .contains("lumeo_vg_size_bytes{host=\"db1\",vg=\"vg0\"} 1.073741824E11")
        .contains("# TYPE lumeo_policy_runs_total counter")
        .contains("lumeo_policy_runs_total{host=\"db1\",policy=\"nightly\",result=\"success\"} 7.0")
        .contains("# TYPE lumeo_thin_pool_time_to_full_seconds summary")
        .contains("resource=\"data\",vg=\"vg0\",quantile=\"0.1\"} 3600.0")
        .contains("quantile=\"0.9\"} +Inf")
        .contains("# TYPE lumeo_operation_duration_seconds histogram")
        .contains("lumeo_operation_duration_seconds_bucket{op=\"extend\",le=\"1.0\"} 3")
        .contains("lumeo_operation_duration_seconds_bucket{op=\"extend\",le=\"10.0\"} 5")
        .contains("lumeo_operation_duration_seconds_bucket{op=\"extend\",le=\"+Inf\"} 6")
        .contains("lumeo_operation_duration_seconds_sum{op=\"extend\"} 42.0")
        .contains("lumeo_operation_duration_seconds_count{op=\"extend\"} 6")
        .contains("lumeo_build_info{version=\"1.2\"} 1")
        .contains("lumeo_scrape_age_seconds 30.0");
  }

  @Test
  void undocumentedMetricsAreHiddenAndSeriesAreUnique() {
    var text =
        page(
            List.of(
                MetricSample.of("secret_metric", Map.of(), 1),
                MetricSample.of("lumeo_host_up", Map.of("host", "a"), 0),
                MetricSample.of("lumeo_host_up", Map.of("host", "a"), 1)));
    assertThat(text).doesNotContain("secret_metric");
    assertThat(text.lines().filter(line -> line.startsWith("lumeo_host_up")))
        .containsExactly("lumeo_host_up{host=\"a\"} 1.0");
  }

  @Test
  void hostileNamesStayInTheirQuotes() {
    var text =
        page(List.of(MetricSample.of("lumeo_host_up", Map.of("host", "a\"} 1\nevil 2\n\\"), 1)));
    assertThat(text.lines().filter(line -> line.startsWith("evil"))).isEmpty();
    assertThat(text).contains("host=\"a\\\"} 1\\nevil 2\\n\\\\\"");
  }

  @Test
  void theDashboardsUseMetricsThatExistAndPanelsThatEveryoneHas() throws IOException {
    var names = Stream.of(Metric.values()).map(Metric::id).collect(Collectors.toSet());
    var metric = Pattern.compile("lumeo_[a-z_]+");
    var uids = new ArrayList<String>();
    for (var board : List.of("fleet", "pool", "policy")) {
      var file = RepositoryPaths.path(Path.of("docs/grafana/lumeo-%s.json".formatted(board)));
      var json = AlertFixtures.json(Files.readString(file));
      uids.add(json.get("uid").stringValue());
      assertThat(json.at("/templating/list/0/type").stringValue()).isEqualTo("datasource");
      assertThat(json.get("panels").size()).isGreaterThanOrEqualTo(5);
      for (var panel : json.get("panels")) {
        assertThat(panel.get("type").stringValue())
            .isIn("stat", "timeseries", "table", "gauge", "bargauge", "row", "state-timeline");
        assertThat(panel.at("/datasource/uid").stringValue()).isEqualTo("${DS_PROMETHEUS}");
        assertThat(panel.get("title").stringValue()).isNotBlank();
        assertThat(panel.get("description").stringValue()).isNotBlank();
        for (var target : panel.get("targets")) {
          var used =
              metric
                  .matcher(target.get("expr").stringValue())
                  .results()
                  .map(m -> m.group().replaceFirst("_bucket$", ""));
          assertThat(used)
              .as(panel.get("title").stringValue())
              .isNotEmpty()
              .allMatch(names::contains);
        }
      }
    }
    assertThat(uids).containsExactly("lumeo-fleet", "lumeo-pool", "lumeo-policy");
  }

  /// Checks what dashboard linters check: units, variables and labels exist, and panels do not
  /// overlap.
  @Test
  void theDashboardsAreInOrder() throws IOException {
    for (var board : List.of("fleet", "pool", "policy")) {
      var file = RepositoryPaths.path(Path.of("docs/grafana/lumeo-%s.json".formatted(board)));
      var json = AlertFixtures.json(Files.readString(file));
      var variables = new HashSet<String>();
      json.at("/templating/list").forEach(one -> variables.add(one.get("name").stringValue()));
      var ids = new HashSet<Integer>();
      var taken = new HashSet<List<Integer>>();
      for (var panel : json.get("panels")) {
        var title = board + ": " + panel.get("title").stringValue();
        assertThat(ids.add(panel.get("id").intValue())).as(title).isTrue();
        assertThat(panel.at("/fieldConfig/defaults/unit").stringValue()).as(title).isNotBlank();
        for (var cell : cells(panel.get("gridPos"))) {
          assertThat(cell.getFirst()).as(title).isLessThan(24);
          assertThat(taken.add(cell)).as(title + " covers another").isTrue();
        }
        for (var target : panel.get("targets")) {
          var expression = target.get("expr").stringValue();
          var legend = target.get("legendFormat").stringValue();
          assertThat(variables).as(title).containsAll(tokens("\\$\\{?(\\w+)", expression));
          assertThat(labels(expression)).as(title).containsAll(tokens("\\{\\{(\\w+)}}", legend));
        }
      }
    }
  }

  private static List<List<Integer>> cells(JsonNode place) {
    var cells = new ArrayList<List<Integer>>();
    for (var x = 0; x < place.get("w").intValue(); x++) {
      for (var y = 0; y < place.get("h").intValue(); y++) {
        cells.add(List.of(place.get("x").intValue() + x, place.get("y").intValue() + y));
      }
    }
    return cells;
  }

  private static Set<String> tokens(String pattern, String text) {
    return Pattern.compile(pattern)
        .matcher(text)
        .results()
        .map(found -> found.group(1))
        .collect(Collectors.toSet());
  }

  /// The labels of all metrics in an expression.
  private static Set<String> labels(String expression) {
    var labels = new HashSet<>(Set.of("quantile", "le"));
    for (var family : Metric.values()) {
      if (expression.contains(family.id())) {
        labels.addAll(family.labels());
      }
    }
    return labels;
  }

  private static String page(List<MetricSample> observations) {
    var page = new PrometheusMetricsPage();
    page.update(observations, InventoryFixtures.TAKEN);
    return new String(page.text(NOW), StandardCharsets.UTF_8);
  }

  /// Returns one sample of every metric.
  static List<MetricSample> everything() {
    var all = new ArrayList<>(StorageMetrics.of(InventoryFixtures.db1(), List.of(), NOW));
    var policy = Map.of("host", "db1", "policy", "nightly", "result", "success");
    all.add(MetricSample.of("lumeo_policy_runs_total", policy, 7));
    for (var quantile :
        Map.of("0.1", 3600.0, "0.5", 7200.0, "0.9", Double.POSITIVE_INFINITY).entrySet()) {
      all.add(
          MetricSample.of(
              "lumeo_thin_pool_time_to_full_seconds",
              Map.of(
                  "host",
                  "db1",
                  "vg",
                  "vg0",
                  "pool",
                  "pool0",
                  "resource",
                  "data",
                  "quantile",
                  quantile.getKey()),
              quantile.getValue()));
    }
    var extend = Map.of("op", "extend");
    for (var bucket : Map.of("1", 3, "10", 5, "+Inf", 6).entrySet()) {
      all.add(
          MetricSample.of(
              "lumeo_operation_duration_seconds_bucket",
              Map.of("op", "extend", "le", bucket.getKey()),
              bucket.getValue()));
    }
    all.add(MetricSample.of("lumeo_operation_duration_seconds_sum", extend, 42));
    all.add(MetricSample.of("lumeo_build_info", Map.of("version", "1.2"), 1));
    return all;
  }
}
