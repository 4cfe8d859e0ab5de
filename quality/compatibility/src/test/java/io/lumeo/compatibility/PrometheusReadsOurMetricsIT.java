package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.lumeo.agent.Agent;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.monitoring.AgentMonitoring;
import io.lumeo.alerts.AlertEvaluator;
import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.AlertState;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.alerts.metrics.PrometheusMetricsPage;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.SecretReader;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/// Our metrics and alert rules in Debian's Prometheus and its linter.
@Tag("alerts")
@Tag("rest")
class PrometheusReadsOurMetricsIT {
  private static final Path RULES =
      RepositoryPaths.path(Path.of("docs/prometheus/lumeo.rules.yaml"));
  private static final Pattern ALERT =
      Pattern.compile("\"alertname\":\"(\\w+)\"[^}]*?\"severity\":\"(\\w+)\"");

  @TempDir Path directory;
  private final PrometheusMetricsPage page = new PrometheusMetricsPage();

  @Test
  void theRulesAreInOrderAndEachFiresWhenItShould() {
    ExternalTool.named("promtool").run("check", "rules", RULES).expectSuccess();
    ExternalTool.named("promtool")
        .run("test", "rules", RULES.resolveSibling("lumeo.rules.test.yaml"))
        .expectSuccess();
  }

  /// Checks each panel query as a separate rule, because Grafana shows an invalid query as an empty
  /// panel.
  @Test
  void everyDashboardPanelHasValidPrometheusQuery() throws IOException {
    var file = JsonMapper.builder().build().createObjectNode();
    var group = file.putArray("groups").addObject().put("name", "panels");
    var rules = group.putArray("rules");
    for (var question : questions("fleet", "pool", "policy", "exports")) {
      rules.addObject().put("record", "panel" + rules.size()).put("expr", question);
    }
    assertThat(rules.size()).isGreaterThan(30);
    // JSON is YAML.
    var panels = Files.writeString(directory.resolve("panels.yaml"), file.toString());
    ExternalTool.named("promtool").run("check", "rules", panels).expectSuccess();
  }

  /// Runs the queries on agent metrics against a Prometheus that has scraped all of them. A wrong
  /// name, label or join returns nothing.
  @Test
  void everyPanelOfTheDashboardsShowsSomething() throws IOException {
    page.update(everything(), Instant.now());
    try (var metrics = serve();
        var prometheus = start(metrics.port())) {
      for (var question : questions("fleet", "pool", "policy")) {
        var asked = question.replaceAll("\\$\\w+", ".*");
        prometheus.await(
            "/api/v1/query?query=" + ExternalHttpService.encoded(asked),
            answer -> answer.contains("\"success\"") && !answer.contains("\"result\":[]"));
      }
    }
  }

  private static List<String> questions(String... boards) throws IOException {
    var mapper = JsonMapper.builder().build();
    var questions = new ArrayList<String>();
    for (var board : boards) {
      var json = RepositoryPaths.path(Path.of("docs/grafana/lumeo-%s.json".formatted(board)));
      for (var panel : mapper.readTree(Files.readString(json)).get("panels")) {
        panel.get("targets").forEach(target -> questions.add(target.get("expr").stringValue()));
      }
    }
    return questions;
  }

  @Test
  void metricsPassLinter() throws IOException {
    page.update(everything(), Instant.now());
    var text = directory.resolve("metrics");
    Files.write(text, page.text(Instant.now()));
    var result =
        ExternalTool.named("sh").run("-c", "exec promtool check metrics < \"$1\"", "sh", text);
    assertThat(result.stdout() + result.stderr()).isEmpty();
    result.expectSuccess();
  }

  /// Prometheus evaluates the scraped metrics, and Lumeo its own samples, for the same problems.
  @Test
  void prometheusFindsTheSameAlertsAsWe() throws IOException {
    var fault = fault();
    page.update(fault, Instant.now());
    try (var metrics = serve();
        var prometheus = start(metrics.port())) {
      var ours = new TreeSet<String>();
      var evaluation =
          AlertEvaluator.evaluate(
              AlertState.empty(), fault, AlertSettings.defaults(), Instant.now());
      evaluation
          .firing()
          .forEach(notice -> ours.add(notice.alert().rule() + " " + notice.severity().label()));
      assertThat(ours).hasSizeGreaterThan(5);
      var query =
          "/api/v1/query?query="
              + ExternalHttpService.encoded(
                  "count by (alertname, severity) (ALERTS{alertstate=\"firing\"})");
      prometheus.await(query, body -> alerts(body).containsAll(ours));
      // Prometheus has no inhibition and one alert per threshold, so milder alerts fire along with
      // the most severe.
      var rules = new TreeSet<String>();
      evaluation.state().alerts().stream()
          .filter(alert -> alert.level() >= 0)
          .forEach(alert -> rules.add(alert.rule()));
      assertThat(alerts(prometheus.await(query, body -> true)))
          .allMatch(alert -> rules.contains(alert.substring(0, alert.indexOf(' '))));
    }
  }

  /// Scrapes a running agent that has a real pool and a policy for one of its volumes.
  @Test
  void prometheusReadsTheAgentsOwnPage() throws Exception {
    var pool = Files.createDirectory(directory.resolve("images"));
    var format =
        new ThinVolumeManager.FormatOptions(64 << 10, 32L << 20, 4L << 20, PoolOptions.DEFAULT);
    try (var volumes = ThinVolumeManager.create(PoolFiles.in(pool), format)) {
      volumes.createVolume("web", 64L << 20, Set.of(), null, null);
    }
    var port = ExternalHttpService.freePort();
    var configuration =
        Files.writeString(
            directory.resolve("lumeo.yaml"),
            """
            state: %1$s/state
            audit: {file: %1$s/audit.jsonl}
            metrics: {port: %2$d}
            hosts: [{name: images, kind: pool, directory: %3$s}]
            policies: [{id: nightly, volumes: [{name: web}], schedule: "@daily"}]
            monitors: {pollInterval: 1s}
            """
                .formatted(directory, port, pool));
    var parts =
        new Agent.Dependencies(
            TimeSource.system(),
            new Random(1),
            (settings, state) ->
                new ManagedHost(
                    settings,
                    new DirectoryPoolStorageSystem(
                        settings.name(),
                        pool,
                        state.toAbsolutePath(),
                        TimeSource.system(),
                        new Random(2)),
                    LocalCommandRunner.direct()),
            agentState -> AgentMonitoring.open(agentState, "test"),
            new SecretReader(_ -> Optional.empty()));
    try (var agent = Agent.open(configuration, parts);
        var threads = Executors.newSingleThreadExecutor()) {
      var running =
          threads.submit(() -> {
            agent.run();
            return true;
          });
      try (var prometheus = start(port)) {
        var names = "/api/v1/label/__name__/values";
        prometheus.await(
            names,
            body -> EXPORTED.stream().allMatch(name -> body.contains("\"lumeo_" + name + "\"")));
        prometheus.await(
            "/api/v1/targets",
            body -> body.contains("\"health\":\"up\"") && body.contains("\"lastError\":\"\""));
        assertThat(
                prometheus.await("/api/v1/query?query=lumeo_thin_pool_data_size_bytes", _ -> true))
            .contains("\"host\":\"images\"", "\"33554432\"");
      } finally {
        agent.stop();
      }
      assertThat(running.get()).isTrue();
    }
  }

  /// Sample metrics from each source: hosts, pools, volumes, forecasts, policies and the agent.
  private static final List<String> EXPORTED =
      List.of(
          "host_up",
          "scrape_age_seconds",
          "thin_pool_data_used_bytes",
          "thin_pool_metadata_used_bytes",
          "thin_pool_burn_time_to_full_seconds",
          "thin_pool_time_to_full_seconds",
          "lv_size_bytes",
          "policy_overdue",
          "policy_volumes",
          "build_info");

  private static Set<String> alerts(String body) {
    var alerts = new TreeSet<String>();
    ALERT
        .matcher(body)
        .results()
        .forEach(found -> alerts.add(found.group(1) + " " + found.group(2)));
    return alerts;
  }

  private ExternalHttpService start(int metrics) throws IOException {
    var configuration = directory.resolve("prometheus.yml");
    Files.writeString(
        configuration,
        """
        global: {scrape_interval: 1s, evaluation_interval: 1s}
        rule_files: ["%s"]
        scrape_configs:
          - job_name: lumeo
            static_configs: [{targets: ["127.0.0.1:%d"]}]
        """
            .formatted(RULES, metrics));
    var port = ExternalHttpService.freePort();
    return ExternalHttpService.ready(
        ExternalTool.named("prometheus")
            .start(
                "--config.file=" + configuration,
                "--storage.tsdb.path=" + directory.resolve("data"),
                "--web.listen-address=127.0.0.1:" + port),
        port);
  }

  private record Served(HttpServer server) implements AutoCloseable {
    int port() {
      return server.getAddress().getPort();
    }

    @Override
    public void close() {
      server.stop(0);
    }
  }

  private Served serve() throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/metrics",
        exchange -> {
          var text = page.text(Instant.now());
          exchange.getResponseHeaders().add("Content-Type", PrometheusMetricsPage.CONTENT_TYPE);
          exchange.sendResponseHeaders(200, text.length);
          exchange.getResponseBody().write(text);
          exchange.close();
        });
    server.start();
    return new Served(server);
  }

  /// Returns samples that trigger every alert without a pending period.
  private static List<MetricSample> fault() {
    var pool = Map.of("host", "db1", "vg", "vg0", "pool", "p");
    var snapshot = Map.of("host", "db1", "vg", "vg0", "pool", "", "lv", "s");
    var group = Map.of("host", "db1", "vg", "vg0");
    return List.of(
        MetricSample.of("lumeo_host_up", Map.of("host", "db1"), 1),
        MetricSample.of("lumeo_snapshot_cow_used_ratio", snapshot, 0.8),
        MetricSample.of("lumeo_snapshot_invalid", snapshot, 1),
        MetricSample.of("lumeo_thin_pool_data_allocated_bytes", pool, 96),
        MetricSample.of("lumeo_thin_pool_data_capacity_bytes", pool, 100),
        MetricSample.of("lumeo_thin_pool_metadata_used_bytes", pool, 71),
        MetricSample.of("lumeo_thin_pool_metadata_size_bytes", pool, 100),
        MetricSample.of("lumeo_thin_pool_state", with(pool, "state", "ro"), 1),
        MetricSample.of("lumeo_thin_pool_state", with(pool, "state", "rw"), 0),
        MetricSample.of("lumeo_thin_pool_burn_time_to_full_seconds", pool, 600),
        MetricSample.of("lumeo_vg_free_bytes", group, 1),
        MetricSample.of("lumeo_vg_extension_step_bytes", group, 2),
        MetricSample.of("lumeo_vg_missing_pvs", group, 2),
        MetricSample.of("lumeo_policy_overdue", Map.of("host", "db1", "policy", "nightly"), 1),
        MetricSample.of(
            "lumeo_verify_last_success_timestamp_seconds",
            Map.of("host", "db1", "policy", "nightly"),
            (double) Instant.now().minusSeconds(9 * 86_400).getEpochSecond()));
  }

  /// Returns one series of every metric.
  private static List<MetricSample> everything() {
    var all = new ArrayList<MetricSample>();
    for (var family : Metric.values()) {
      var labels = new HashMap<String, String>();
      family.labels().forEach(label -> labels.put(label, "x \"y\" ü"));
      labels.replace("scope", "no_snapshots");
      switch (family.type()) {
        case GAUGE, COUNTER, INFO -> all.add(MetricSample.of(family.id(), labels, 1));
        case SUMMARY ->
            List.of("0.1", "0.5", "0.9")
                .forEach(quantile ->
                    all.add(MetricSample.of(family.id(), with(labels, "quantile", quantile), 1)));
        case HISTOGRAM ->
            List.of("1", "+Inf")
                .forEach(bound ->
                    all.add(
                        MetricSample.of(family.id() + "_bucket", with(labels, "le", bound), 1)));
      }
    }
    return all;
  }

  private static Map<String, String> with(Map<String, String> labels, String name, String value) {
    var all = new HashMap<>(labels);
    all.put(name, value);
    return all;
  }
}
