package io.lumeo.alerts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.alerts.AlertRule.Step;
import io.lumeo.alerts.MetricExpression.Gauge;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.Severity;
import io.lumeo.storage.health.HostShell;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BuiltInAlertRulesTest {
  private static final Instant NOW = Instant.parse("2026-03-01T00:00:00Z");

  private static final Pattern METRIC = Pattern.compile("lumeo_\\w+");

  @ParameterizedTest
  @CsvSource({
    "SnapshotFull, 0.70, WARNING",
    "SnapshotFull, 0.80, WARNING",
    "SnapshotFull, 0.90, CRITICAL",
    "PoolDataFull, 0.80, WARNING",
    "PoolDataFull, 0.85, WARNING",
    "PoolDataFull, 0.90, CRITICAL",
    "PoolMetadataFull, 0.70, WARNING",
    "PoolMetadataFull, 0.85, CRITICAL",
    "PoolMetadataFull, 0.90, CRITICAL",
    "IopsDropped, 0.5, WARNING",
    "LatencyHigh, 0.1, WARNING",
    "PoolFullSoon, 604800, WARNING",
    "PoolFillingFast, 1800, CRITICAL",
    "GroupCannotExtend, 1, WARNING"
  })
  void everyRequiredThresholdIsAStep(String rule, double threshold, Severity severity) {
    assertThat(rule(rule).steps()).contains(new Step(severity, threshold));
  }

  @Test
  void swapOnAVolumeIsCriticalAtOnce() {
    var labels = Map.of("host", "db1", "code", "swap-on-volume", "object", "data");
    var harness = new EvaluatorHarness().evaluate(MetricSample.of("lumeo_problem", labels, 1));
    assertThat(harness.notifications()).containsExactly("FIRING critical SwapOnVolume");
  }

  @Test
  void stoppedFillingShowsNoTimeToFull() {
    var labels = new TreeMap<>(Map.of("host", "db1", "vg", "vg0", "pool", "thin"));
    var alert =
        Alert.initial("PoolFillingFast", labels, NOW)
            .withObservation(MetricSample.of("", labels, Double.POSITIVE_INFINITY));
    assertThat(AlertText.of(rule("PoolFillingFast"), alert, HostShell.LOCAL, NOW).title())
        .isEqualTo("Pool vg0/thin on db1 has stopped filling up");
  }

  @Test
  void timeLeftOmitsMilliseconds() {
    var labels = new TreeMap<>(Map.of("host", "db1", "vg", "vg0", "pool", "thin"));
    var alert =
        Alert.initial("PoolFillingFast", labels, NOW)
            .withObservation(MetricSample.of("", labels, 0.315));
    assertThat(AlertText.of(rule("PoolFillingFast"), alert, HostShell.LOCAL, NOW).title())
        .contains("full in 1 s ");
  }

  @Test
  void everyRuleUsesExistingMetrics() {
    var names = Stream.of(Metric.values()).map(Metric::id).collect(Collectors.toSet());
    for (var rule : BuiltInAlertRules.defaults()) {
      var metrics = METRIC.matcher(rule.measure().expression());
      assertThat(metrics.results().map(found -> found.group()))
          .as(rule.name())
          .isNotEmpty()
          .allMatch(names::contains);
    }
  }

  @Test
  void everyRuleHasDescriptionAndAction() {
    for (var rule : BuiltInAlertRules.defaults()) {
      assertThat(rule.meaning()).as(rule.name()).hasSizeGreaterThan(30).endsWith(".");
      assertThat(rule.next()).as(rule.name()).isNotEmpty();
      assertThat(rule.plainTitle()).as(rule.name()).hasSizeGreaterThan(10);
    }
  }

  /// A placeholder without a matching label would render as a question mark.
  @Test
  void everyPlaceInATextIsALabelOfTheRulesMetrics() {
    var labels = Stream.of(Metric.values()).collect(Collectors.toMap(Metric::id, Metric::labels));
    for (var rule : BuiltInAlertRules.defaults()) {
      var metric = METRIC.matcher(rule.measure().expression()).results().findFirst().orElseThrow();
      var harness = new TreeMap<String, String>(Map.of("value", "v"));
      labels.get(metric.group()).forEach(label -> harness.put(label, "x"));
      for (var text :
          List.of(
              rule.plainTitle(),
              String.join("\n", rule.next().stream().map(Remedy::line).toList()))) {
        AlertTemplates.fill(
            text,
            name -> {
              assertThat(harness).as(rule.name()).containsKey(name);
              return "";
            });
      }
    }
  }

  @Test
  void aPoolWithoutAGroupIsNamedWithoutOne() {
    var labels = new TreeMap<>(Map.of("host", "local", "vg", "", "pool", "pool"));
    var alert = AlertFixtures.alert("PoolDataFull", labels, 0.914, NOW);
    var text = AlertText.of(rule("PoolDataFull"), alert, HostShell.LOCAL, NOW);
    assertThat(text.title()).isEqualTo("Data of the pool on local is 91.4 % full");
    assertThat(AlertText.of(rule("PoolReadOnly"), alert, HostShell.LOCAL, NOW).next())
        .isNotEmpty()
        .noneMatch(step -> step.contains("lvs"));
    assertThat(AlertText.of(rule("PoolFullSoon"), alert, HostShell.LOCAL, NOW).next())
        .contains("forecast pool local # read-only");
  }

  @Test
  void aTitleUsesTheWordOfTheDriver() {
    var labels = new TreeMap<>(Map.of("host", "rack", "vg", "", "pool", "upper"));
    var alert =
        AlertFixtures.alert("PoolDataFull", labels, 0.9, NOW).withRemedies("shelf", List.of());
    assertThat(AlertText.of(rule("PoolDataFull"), alert, HostShell.LOCAL, NOW).title())
        .isEqualTo("Data of shelf upper on rack is 90 % full");
    assertThat(AlertText.of(rule("PoolFailed"), alert, HostShell.LOCAL, NOW).title())
        .isEqualTo("Shelf upper on rack has failed");
  }

  /// The other rules can fire for any system, whose driver supplies the diagnostic advice.
  @Test
  void onlyLvmProblemsMentionLvmTools() {
    assertThat(BuiltInAlertRules.defaults())
        .filteredOn(rule ->
            rule.next().stream().anyMatch(step -> step.command().matches("(dmesg|lvs|vgs|pvs) .*")))
        .extracting(AlertRule::name)
        .containsExactlyInAnyOrder(
            "DeviceMissing", "SnapshotInvalid", "PoolNotMonitored", "GroupCannotExtend");
  }

  /// A rule has no host context, so a modifying command would bypass the planner.
  @Test
  void ruleCommandsAreReadOnly() {
    var looks =
        "(dmesg|lvs|vgs|pvs|iostat|df|lsof|ps|journalctl|systemctl status|diagnose|forecast|verify|list|show|explain|preview)\\b.* # read-only";
    assertThat(BuiltInAlertRules.defaults())
        .flatExtracting(AlertRule::next)
        .map(Remedy::line)
        .filteredOn(step -> !step.matches(looks))
        .allSatisfy(step ->
            assertThat(step)
                .matches("[A-Z].*\\.")
                .doesNotContainPattern("\\b((lv|vg|pv)[a-z]+|lumeo) "));
  }

  @Test
  void theTextIsOneLineAndItsCommandsAreQuotedWhateverTheNames() {
    var labels =
        new TreeMap<>(Map.of("host", "db\n1", "vg", "vg0", "pool", "p; rm -rf '/'", "lv", ""));
    var alert = AlertFixtures.alert("PoolDataFull", labels, 0.914, NOW);
    var text =
        AlertText.of(
            rule("PoolDataFull"),
            alert.withObservation(MetricSample.of("", labels, 0.914).because("it is\nso")),
            HostShell.LOCAL,
            NOW);
    assertThat(text.title()).isEqualTo("Data of pool vg0/p; rm -rf '/' on db?1 is 91.4 % full");
    assertThat(text.meaning()).endsWith("the volumes show free space. Reason: it is?so.");
    assertThat(AlertText.of(rule("PoolNotMonitored"), alert, HostShell.LOCAL, NOW).next())
        .contains("lvs -o+lv_profile,seg_monitor vg0/'p; rm -rf '\\''/'\\''' # read-only");
  }

  @Test
  void measuresJoinDivideAndCompareTimes() {
    var a = Map.of("host", "a");
    var b = Map.of("host", "b");
    var observations =
        Stream.of(
                Metric.VG_FREE_BYTES.of(a, 3),
                Metric.VG_SIZE_BYTES.of(a, 4),
                Metric.VG_FREE_BYTES.of(b, 3),
                Metric.VG_SIZE_BYTES.of(b, 0),
                Metric.HOST_UP.of(a, (double) NOW.minusSeconds(90).getEpochSecond()))
            .collect(Collectors.groupingBy(MetricSample::metric));
    assertThat(
            new MetricExpression.Ratio(Metric.VG_FREE_BYTES, Metric.VG_SIZE_BYTES)
                .read(observations, NOW))
        .containsExactly(Metric.VG_FREE_BYTES.of(a, 0.75));
    assertThat(new MetricExpression.Age(Metric.HOST_UP).read(observations, NOW))
        .containsExactly(Metric.HOST_UP.of(a, 90));
    assertThat(new Gauge(Metric.VG_FREE_BYTES, Map.of("host", "b")).read(observations, NOW))
        .hasSize(1);
    assertThat(new MetricExpression.Absent(Metric.VG_FREE_BYTES).read(observations, NOW)).isEmpty();
    assertThat(new MetricExpression.Absent(Metric.BUILD_INFO).read(observations, NOW)).hasSize(1);
    assertThat(new Gauge(Metric.HOST_UP, Map.of("b", "2", "a", "1")).expression())
        .isEqualTo("lumeo_host_up{a=\"1\",b=\"2\"}");
  }

  @Test
  void theWorstOfSeveralValuesOfOneThingCounts() {
    var harness = new EvaluatorHarness();
    harness.evaluate(
        EvaluatorHarness.up("db1"),
        EvaluatorHarness.snapshot(0.5),
        EvaluatorHarness.snapshot(0.95),
        EvaluatorHarness.snapshot(0.1));
    assertThat(harness.notifications()).containsExactly("FIRING critical SnapshotFull");
  }

  @Test
  void overridesHaveTheirOwnThresholds() {
    var rule = rule("LatencyHigh").withHold(Duration.ZERO);
    var own =
        Map.of(EvaluatorHarness.latency(0).labels(), List.of(new Step(Severity.CRITICAL, 0.5)));
    var harness = new EvaluatorHarness();
    harness.settings = harness.settings.withRules(List.of(rule.withOverrides(own)));
    harness.evaluate(EvaluatorHarness.up("db1"), EvaluatorHarness.latency(0.4));
    assertThat(harness.notifications()).isEmpty();
    harness.evaluate(EvaluatorHarness.up("db1"), EvaluatorHarness.latency(0.5));
    assertThat(harness.notifications()).containsExactly("FIRING critical LatencyHigh");
    assertThatThrownBy(
            () -> rule.withOverrides(Map.of(EvaluatorHarness.latency(0).labels(), List.of())))
        .hasMessageContaining("at least one step");
  }

  @Test
  void stepsThatGoTheWrongWayAreRefused() {
    var rule = rule("PoolDataFull");
    assertThatThrownBy(() ->
            rule.withSteps(
                List.of(new Step(Severity.WARNING, 0.9), new Step(Severity.CRITICAL, 0.8))))
        .hasMessageContaining("in order of increasing severity");
    assertThatThrownBy(() -> rule.withSteps(List.of())).hasMessageContaining("at least one step");
    assertThatThrownBy(() -> AlertSettings.defaults().withRules(List.of(rule, rule)))
        .hasMessageContaining("duplicate rule name: PoolDataFull");
    assertThatThrownBy(() ->
            new AlertSettings(
                List.of(),
                List.of(),
                AlertSettings.Routes.ALL,
                Duration.ofSeconds(1),
                Duration.ZERO))
        .hasMessageContaining("at least one minute");
    assertThat(rule.withHold(Duration.ofMinutes(3)).hold()).hasMinutes(3);
  }

  @Test
  void prometheusRulesNameTheHostForHostCommands() {
    assertThat(PrometheusRuleRenderer.yaml(BuiltInAlertRules.defaults()))
        .contains("vgs {{ $labels.vg }} # read-only; run it on host {{ $labels.host }}")
        .contains("diagnose {{ $labels.host }} # read-only\"")
        .contains("journalctl -u lumeo-agent -n 50 # read-only\"");
  }

  @Test
  void theManualListsTheRulesOfTheTable() throws IOException {
    var file = RepositoryPaths.path(Path.of("docs/reference/alerts.md"));
    var text = Files.readString(file);
    var begin = text.indexOf("<!-- rules -->") + "<!-- rules -->".length();
    var end = text.indexOf("<!-- end of rules -->");
    var expected = text.substring(0, begin) + "\n\n" + table() + "\n" + text.substring(end);
    if (!System.getProperty("rewrite", "").isBlank()) {
      Files.writeString(file, expected);
    }
    assertThat(file).as("written anew with -Drewrite").hasContent(expected);
  }

  private static String table() {
    var table =
        new StringBuilder("| code | steps | after | meaning |\n| --- | --- | --- | --- |\n");
    for (var code : ProblemCode.alerts()) {
      var rule = BuiltInAlertRules.of(code);
      var what =
          rule.isChecked()
              ? rule.plainTitle().substring(0, rule.plainTitle().lastIndexOf(':')) + ". "
              : "";
      var steps =
          rule.steps().stream()
              .map(step -> step.severity().label() + threshold(rule, step))
              .collect(Collectors.joining(", "));
      var hold =
          rule.hold().isZero()
              ? "immediately"
              : MetricUnit.SECONDS.format((double) rule.hold().toSeconds());
      table.append(
          "| `%s` | %s | %s | %s |\n".formatted(code.id(), steps, hold, what + rule.meaning()));
    }
    return table.toString();
  }

  private static String threshold(AlertRule rule, Step step) {
    if (rule.quantity() == MetricUnit.FLAG) {
      return "";
    }
    var side = rule.direction() == AlertRule.Direction.ABOVE ? " from " : " under ";
    return side + rule.quantity().format(step.threshold());
  }

  @ParameterizedTest
  @CsvSource({
    "RATIO, 0.914, 91.4 %",
    "RATIO, 1, 100 %",
    "BYTES, 1536, 1.5 KiB",
    "BYTES, 12, 12 B",
    "BYTES, 5497558138880, 5 TiB",
    "SECONDS, 0.1234, 123.4 ms",
    "SECONDS, 90, 90 s",
    "SECONDS, 1800, 30 min",
    "SECONDS, 86400, 24 h 0 min",
    "SECONDS, 604800, 7 d 0 h",
    "SECONDS, Infinity, never",
    "COUNT, 2, 2",
    "COUNT, 2.5, 2.5",
    "FLAG, 1, yes",
    "FLAG, 0, no"
  })
  void valuesAreHumanReadable(MetricUnit quantity, double value, String text) {
    assertThat(quantity.format(value)).isEqualTo(text);
    assertThat(quantity.template()).startsWith("{{ $value");
  }

  private static AlertRule rule(String name) {
    return BuiltInAlertRules.defaults().stream()
        .filter(rule -> rule.name().equals(name))
        .findFirst()
        .orElseThrow();
  }
}
