package io.lumeo.alerts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.alerts.metrics.StorageMetrics;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.ChangeRemedyConverter;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.testing.RecordCopy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RemedyPlannerTest {
  private static final Instant NOW = InventoryFixtures.TAKEN;
  private static final List<Plan.Step> STEPS =
      List.of(new Plan.Step("do it", List.of(), List.of()));

  private static Optional<RemedyAdvisor> advisor(String host) {
    return Optional.of(
        new RemedyAdvisor(
            InventoryFixtures.db1(),
            change -> new Plan("", "", change, "", 0, List.of(), STEPS, List.of(), List.of()),
            List.of("--system", host)));
  }

  @ParameterizedTest
  @CsvSource({
    "PoolFullSoon, pool, pool0, data, extend-pool-data db1:vg0/pool0 60G",
    "PoolFullSoon, pool, pool0, metadata, extend-pool-metadata db1:vg0/pool0 2G",
    "PoolFillingFast, pool, pool0, data, extend-pool-data db1:vg0/pool0 60G",
    "PoolMetadataFillsFirst, pool, pool0, '', extend-pool-metadata db1:vg0/pool0 2G",
    "PoolNeedsCheck, pool, pool0, '', with a check",
    "PoolReadOnly, pool, pool0, '', with a check",
    "PoolFailed, pool, pool0, '', repair-lvm-pool",
    "PoolNotMonitored, pool, pool0, '', maintain-lvm monitor",
    "GroupCannotExtend, pool, '', '', blank disk",
    "SnapshotStoreFullSoon, lv, root-snap, '', extend-snapshot-store",
    "SnapshotStoreFillingFast, lv, root-snap, '', extend-snapshot-store",
    "SnapshotInvalid, lv, root-snap, '', remove it",
    "FileSystemFullSoon, lv, root, '', vg0/root 24G",
    "FileSystemFillingFast, lv, root, '', vg0/root 24G",
  })
  void aRuleHasItsRemedy(String rule, String label, String name, String resource, String advice) {
    var labels =
        new TreeMap<>(Map.of("host", "db1", "vg", "vg0", label, name, "resource", resource));
    var inventory = InventoryFixtures.db1();
    var uuid =
        label.equals("lv")
            ? inventory.volume("vg0/" + name).orElseThrow().uuid()
            : inventory.pool(name.isEmpty() ? "vg0" : name).orElseThrow().uuid();

    assertThat(
            new RemedyPlanner(RemedyPlannerTest::advisor, BuiltInAlertRules.defaults())
                .of(
                    ProblemCode.alerts().stream()
                        .filter(any -> any.ruleName().equals(rule))
                        .findFirst()
                        .orElseThrow(),
                    Alert.initial(rule, labels, NOW)
                        .withObservation(MetricSample.of("", labels, 1).withSubject(uuid)))
                .getFirst()
                .text())
        .contains(advice);
  }

  @Test
  void plannedChangeComesFirstUntilFixed() {
    var full = look(AlertState.empty(), List.of());
    assertThat(poolDataFull(full).text().next()).startsWith("extend-pool-data db1:vg0/pool0 60G");
    var alert = poolDataFull(full).alert();
    assertThat(alert.problem().code()).isEqualTo(ProblemCode.POOL_DATA_FULL);
    assertThat(alert.problem().severity()).isEqualTo(poolDataFull(full).severity());
    assertThat(AlertFixtures.stored(alert, Alert.class).remedies())
        .extracting(ChangeRemedyConverter::toChange)
        .containsExactly(new Change.ExtendPoolData("pool-uuid", 60L << 30));

    var extended =
        new UsageSample("pool-uuid", new SpaceUsage(60L << 30, 40L << 30), null, HealthStatus.ok());
    assertThat(poolDataFull(look(full.state(), List.of(extended))).alert().remedies()).isEmpty();
  }

  @Test
  void anAlertFiresAlthoughItsAdviceCannotBePlanned() {
    var failing =
        new RemedyAdvisor(
            InventoryFixtures.db1(),
            _ -> {
              throw new IllegalStateException("a host that nobody has foreseen");
            },
            List.of());
    var evaluation =
        AlertEvaluator.evaluate(
            AlertState.empty(),
            StorageMetrics.of(InventoryFixtures.db1(), List.of(), NOW),
            _ -> Optional.of(failing),
            AlertSettings.defaults(),
            NOW);
    assertThat(poolDataFull(evaluation).alert().remedies()).isEmpty();
  }

  @Test
  void alertsOfOneCauseAreMerged() {
    var dry = new HealthStatus(HealthStatus.State.OUT_OF_SPACE, "no block is free");
    var full =
        look(
            AlertState.empty(),
            List.of(new UsageSample("pool-uuid", new SpaceUsage(50L << 30, 50L << 30), null, dry)));
    assertThat(full.state().alerts()).extracting(Alert::rule).contains("PoolDataFull");
    assertThat(full.message().orElseThrow().notices())
        .map(AlertNotification::alert)
        .filteredOn(alert -> alert.subject().equals("pool-uuid"))
        .extracting(Alert::rule)
        .containsExactly("PoolOutOfSpace");
    var rules = AlertSettings.defaults();
    var statuses =
        new HealthOverview(rules.rules(), AlertEvaluator.known(full.state(), rules, NOW));
    assertThat(statuses.of("db1", InventoryFixtures.db1().pool("pool-uuid").orElseThrow()))
        .isEqualTo(DisplayedHealthStatus.CRITICAL);
    assertThat(statuses.fileSystem()).isEqualTo(new UsageThresholds(0.9, 0.95));

    // An alert that is about to resolve inhibits nothing.
    assertThat(AlertFix.of(poolDataFull(look(full.state(), List.of())).alert(), List.of()))
        .extracting(AlertFix::action)
        .startsWith(AlertFix.Action.EXTEND);
  }

  @Test
  void fullDisksAreOneAlertWithTheirPoolWhenThatIsFullToo() {
    assertThat(withFullDisk(1)).contains("DiskNearlyFull");
    assertThat(withFullDisk(49)).contains("PoolDataFull").doesNotContain("DiskNearlyFull");
  }

  private static List<String> withFullDisk(long usedGib) {
    var inventory = InventoryFixtures.db1();
    var problems = new ProblemCollector(inventory);
    problems.add(
        ProblemCode.DISK_NEARLY_FULL, inventory.pool("pool-uuid").orElseThrow(), "full", List.of());
    var use =
        new UsageSample(
            "pool-uuid", new SpaceUsage(50L << 30, usedGib << 30), null, HealthStatus.ok());
    var seen =
        Stream.concat(
                StorageMetrics.of(inventory, List.of(use), NOW).stream(),
                StorageMetrics.ofChecks(problems.result()).stream())
            .toList();
    var rules =
        Stream.of(ProblemCode.POOL_DATA_FULL, ProblemCode.DISK_NEARLY_FULL)
            .map(BuiltInAlertRules::of)
            .toList();
    var settings = AlertSettings.defaults().withRules(rules);
    var state = AlertEvaluator.evaluate(AlertState.empty(), seen, settings, NOW).state();
    return AlertEvaluator.known(state, settings, NOW).stream()
        .map(it -> it.alert().rule())
        .toList();
  }

  @Test
  void aPolicyThatIsLateIsRun() {
    var late = MetricSample.of("lumeo_policy_overdue", Map.of("host", "db1", "policy", "daily"), 1);
    var alerts =
        AlertEvaluator.evaluate(AlertState.empty(), List.of(late), AlertSettings.defaults(), NOW);
    assertThat(
            AlertFix.of(
                alerts.firing().getFirst().alert(), List.of("--config", "/my pool/lumeo.yaml")))
        .containsExactly(
            new AlertFix(
                AlertFix.Action.RUN,
                "run-policy daily --config /my pool/lumeo.yaml",
                null,
                "daily"));
  }

  @Test
  void anAlertNamesASnapshotByItsVolumeInsteadOfItsAlias() {
    var host = InventoryFixtures.db1();
    var snapshot =
        RecordCopy.of(host.volume("vg0/root-snap").orElseThrow())
            .set(Volume::name)
            .to("monday+1")
            .set(Volume::tags)
            .to(new TreeSet<>(List.of("lumeo.alias=monday+1/monday")))
            .set(Volume::health)
            .to(new HealthStatus(HealthStatus.State.INVALID, "full"))
            .build()
            .resolveAlias();
    var inventory = host.withVolumes(List.of(host.volume("vg0/root").orElseThrow(), snapshot));
    var advisor =
        new RemedyAdvisor(
            inventory,
            change -> new Plan("", "", change, "", 0, List.of(), STEPS, List.of(), List.of()),
            List.of());

    var evaluation =
        AlertEvaluator.evaluate(
            AlertState.empty(),
            StorageMetrics.of(inventory, List.of(), NOW),
            _ -> Optional.of(advisor),
            AlertSettings.defaults(),
            NOW);

    assertThat(evaluation.message().orElseThrow().notices())
        .anySatisfy(notice -> {
          assertThat(notice.alert().object()).isEqualTo("vg0/root@monday");
          assertThat(notice.text().title()).contains("vg0/root@monday");
          assertThat(notice.text().next()).anyMatch(step -> step.matches("lvs .*monday[+]1.*"));
        });
  }

  @Test
  void healthCheckFiresWithAdviceOrOverridesMetrics() {
    var inventory = InventoryFixtures.db1();
    var pool = inventory.pool("pool-uuid").orElseThrow();
    var problems = new ProblemCollector(inventory);
    problems.exempt(ProblemCode.POOL_DATA_FULL, pool.uuid());
    problems.add(ProblemCode.POOL_NEEDS_CHECK, pool, "it is marked", List.of());
    problems.add(ProblemCode.TOOL_WARNING, "db1", true, "odd", List.of());
    problems.add(ProblemCode.TOOL_WARNING, "db1", "worse", List.of(Remedy.inspect("dmesg")));
    var seen = new ArrayList<>(StorageMetrics.of(inventory, List.of(), NOW));
    seen.addAll(StorageMetrics.ofChecks(problems.result()));
    var found =
        AlertEvaluator.evaluateOnce(
            seen, advisor("db1").orElseThrow(), BuiltInAlertRules.defaults(), NOW);
    assertThat(found)
        .extracting(known -> known.alert().rule())
        .contains("PoolNeedsCheck")
        .doesNotContain("PoolDataFull");

    assertThat(found)
        .map(AlertDetails::alert)
        .filteredOn(alert -> alert.rule().equals("ToolWarning"))
        .extracting(alert -> alert.problem().detail(), Alert::remedies)
        .containsExactly(tuple("odd; worse", List.of(Remedy.inspect("dmesg"))));
  }

  private static AlertEvaluation look(AlertState before, List<UsageSample> fresher) {
    return AlertEvaluator.evaluate(
        before,
        StorageMetrics.of(InventoryFixtures.db1(), fresher, NOW),
        RemedyPlannerTest::advisor,
        AlertSettings.defaults(),
        NOW);
  }

  private static AlertNotification poolDataFull(AlertEvaluation evaluation) {
    return evaluation.firing().stream()
        .filter(notice -> notice.alert().rule().equals("PoolDataFull"))
        .findFirst()
        .orElseThrow();
  }
}
