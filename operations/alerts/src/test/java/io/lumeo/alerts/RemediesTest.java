package io.lumeo.alerts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.lumeo.alerts.metrics.Observation;
import io.lumeo.alerts.metrics.Observations;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.health.ChangeRemedyConverter;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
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

class RemediesTest {
  private static final Instant NOW = Inventories.TAKEN;
  private static final List<Plan.Step> STEPS =
      List.of(new Plan.Step("do it", List.of(), List.of()));

  private static Optional<RemedyAdvisor> advisor(String host) {
    return Optional.of(
        new RemedyAdvisor(
            Inventories.db1(),
            change -> new Plan("", "", change, "", 0, List.of(), STEPS, List.of(), List.of()),
            List.of("--host", host)));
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
    var inventory = Inventories.db1();
    var uuid =
        label.equals("lv")
            ? inventory.volume("vg0/" + name).orElseThrow().uuid()
            : inventory.pool(name.isEmpty() ? "vg0" : name).orElseThrow().uuid();

    assertThat(
            new Remedies(RemediesTest::advisor, Rules.defaults())
                .of(
                    ProblemCode.alerts().stream()
                        .filter(any -> any.ruleName().equals(rule))
                        .findFirst()
                        .orElseThrow(),
                    Alert.unseen(rule, labels, NOW).seen(Observation.of("", labels, 1).about(uuid)))
                .getFirst()
                .text())
        .contains(advice);
  }

  @Test
  void theChangeIsToldFirstAndRememberedUntilItIsMended() {
    var full = look(AlertState.empty(), List.of());
    assertThat(poolDataFull(full).text().next()).startsWith("extend-pool-data db1:vg0/pool0 60G");
    var alert = poolDataFull(full).alert();
    assertThat(alert.problem().code()).isEqualTo(ProblemCode.POOL_DATA_FULL);
    assertThat(alert.problem().severity()).isEqualTo(poolDataFull(full).severity());
    assertThat(Samples.stored(alert, Alert.class).remedies())
        .extracting(ChangeRemedyConverter::toChange)
        .containsExactly(new Change.ExtendPoolData("pool-uuid", 60L << 30));

    var extended = new UsageSample("pool-uuid", new SpaceUsage(60L << 30, 40L << 30), null, HealthStatus.ok());
    assertThat(poolDataFull(look(full.state(), List.of(extended))).alert().remedies()).isEmpty();
  }

  @Test
  void anAlertFiresAlthoughItsAdviceCannotBePlanned() {
    var failing =
        new RemedyAdvisor(
            Inventories.db1(),
            _ -> {
              throw new IllegalStateException("a host that nobody has foreseen");
            },
            List.of());
    var evaluation =
        Evaluator.evaluate(
            AlertState.empty(),
            Observations.of(Inventories.db1(), List.of(), NOW),
            _ -> Optional.of(failing),
            AlertSettings.defaults(),
            NOW);
    assertThat(poolDataFull(evaluation).alert().remedies()).isEmpty();
  }

  @Test
  void theAlertsOfOneTroubleAreToldAsOneUntilItIsMended() {
    var dry = new HealthStatus(HealthStatus.State.OUT_OF_SPACE, "no block is free");
    var full =
        look(
            AlertState.empty(),
            List.of(new UsageSample("pool-uuid", new SpaceUsage(50L << 30, 50L << 30), null, dry)));
    assertThat(full.state().alerts()).extracting(Alert::rule).contains("PoolDataFull");
    assertThat(full.message().orElseThrow().notices())
        .map(Notice::alert)
        .filteredOn(alert -> alert.subject().equals("pool-uuid"))
        .extracting(Alert::rule)
        .containsExactly("PoolOutOfSpace");
    var rules = AlertSettings.defaults();
    var statuses = new StatusBoard(rules.rules(), Evaluator.known(full.state(), rules, NOW));
    assertThat(statuses.of("db1", Inventories.db1().pool("pool-uuid").orElseThrow()))
        .isEqualTo(Status.CRITICAL);
    assertThat(statuses.fileSystem()).isEqualTo(new Thresholds(0.9, 0.95));

    // What only waits for its end hides nothing.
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
    var inventory = Inventories.db1();
    var problems = new ProblemCollector(inventory);
    problems.add(
        ProblemCode.DISK_NEARLY_FULL, inventory.pool("pool-uuid").orElseThrow(), "full", List.of());
    var use = new UsageSample("pool-uuid", new SpaceUsage(50L << 30, usedGib << 30), null, HealthStatus.ok());
    var seen =
        Stream.concat(
                Observations.of(inventory, List.of(use), NOW).stream(),
                Observations.ofChecks(problems.result()).stream())
            .toList();
    var rules =
        Stream.of(ProblemCode.POOL_DATA_FULL, ProblemCode.DISK_NEARLY_FULL).map(Rules::of).toList();
    var settings = AlertSettings.defaults().withRules(rules);
    var state = Evaluator.evaluate(AlertState.empty(), seen, settings, NOW).state();
    return Evaluator.known(state, settings, NOW).stream().map(it -> it.alert().rule()).toList();
  }

  @Test
  void aPolicyThatIsLateIsRun() {
    var late = Observation.of("lumeo_policy_overdue", Map.of("host", "db1", "policy", "daily"), 1);
    var alerts =
        Evaluator.evaluate(AlertState.empty(), List.of(late), AlertSettings.defaults(), NOW);
    assertThat(
            AlertFix.of(
                alerts.standing().getFirst().alert(), List.of("--config", "/my pool/lumeo.yaml")))
        .containsExactly(
            new AlertFix(
                AlertFix.Action.RUN,
                "run-policy daily --config /my pool/lumeo.yaml",
                null,
                "daily"));
  }

  @Test
  void anAlertNamesASnapshotByItsVolumeInsteadOfItsAlias() {
    var host = Inventories.db1();
    var snapshot =
        JsonRecordMapper.with(
                host.volume("vg0/root-snap").orElseThrow(),
                Map.of(
                    "name",
                    "monday+1",
                    "tags",
                    new TreeSet<>(List.of("lumeo.alias=monday+1/monday")),
                    "health",
                    new HealthStatus(HealthStatus.State.INVALID, "full")))
            .resolveAlias();
    var inventory =
        JsonRecordMapper.with(host, "volumes", List.of(host.volume("vg0/root").orElseThrow(), snapshot));
    var advisor =
        new RemedyAdvisor(
            inventory,
            change -> new Plan("", "", change, "", 0, List.of(), STEPS, List.of(), List.of()),
            List.of());

    var evaluation =
        Evaluator.evaluate(
            AlertState.empty(),
            Observations.of(inventory, List.of(), NOW),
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
  void aSymptomFiresWithItsAdviceOrRulesOutWhatTheFiguresSay() {
    var inventory = Inventories.db1();
    var pool = inventory.pool("pool-uuid").orElseThrow();
    var problems = new ProblemCollector(inventory);
    problems.exempt(ProblemCode.POOL_DATA_FULL, pool.uuid());
    problems.add(ProblemCode.POOL_NEEDS_CHECK, pool, "it is marked", List.of());
    problems.add(ProblemCode.TOOL_WARNING, "db1", true, "odd", List.of());
    problems.add(ProblemCode.TOOL_WARNING, "db1", "worse", List.of(Remedy.inspect("dmesg")));
    var seen = new ArrayList<>(Observations.of(inventory, List.of(), NOW));
    seen.addAll(Observations.ofChecks(problems.result()));
    var found = Evaluator.once(seen, advisor("db1").orElseThrow(), Rules.defaults(), NOW);
    assertThat(found)
        .extracting(known -> known.alert().rule())
        .contains("PoolNeedsCheck")
        .doesNotContain("PoolDataFull");

    assertThat(found)
        .map(KnownAlert::alert)
        .filteredOn(alert -> alert.rule().equals("ToolWarning"))
        .extracting(alert -> alert.problem().detail(), Alert::remedies)
        .containsExactly(tuple("odd; worse", List.of(Remedy.inspect("dmesg"))));
  }

  private static Evaluation look(AlertState before, List<UsageSample> fresher) {
    return Evaluator.evaluate(
        before,
        Observations.of(Inventories.db1(), fresher, NOW),
        RemediesTest::advisor,
        AlertSettings.defaults(),
        NOW);
  }

  private static Notice poolDataFull(Evaluation evaluation) {
    return evaluation.standing().stream()
        .filter(notice -> notice.alert().rule().equals("PoolDataFull"))
        .findFirst()
        .orElseThrow();
  }
}
