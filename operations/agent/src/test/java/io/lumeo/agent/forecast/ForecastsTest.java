package io.lumeo.agent.forecast;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.monitoring.ConfigurationFixtures;
import io.lumeo.agent.monitoring.HostFixture;
import io.lumeo.agent.monitoring.HostMonitorRegistry;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.forecasts.CapacityKind;
import io.lumeo.forecasts.ExhaustionForecast;
import io.lumeo.forecasts.MetricsPoll;
import io.lumeo.forecasts.SeriesForecast;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.forecasts.UsageJumpEvent;
import io.lumeo.policies.AutoExtendTargetKind;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import io.lumeo.storage.Pool;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ForecastsTest {
  private static final Instant NOW = Instant.parse("2026-03-31T00:00:00Z");

  @TempDir Path directory;
  private StateDatabase database;
  private TimeSeriesStore samples;
  private HostMonitorRegistry monitors;
  private final List<AuditRecord> audit = new ArrayList<>();
  private Configuration configuration = ConfigurationFixtures.with("");
  private ForecastJob round;
  private Instant historyAt = NOW;
  private AutoExtendForecasts foreseen;

  @BeforeEach
  void open() throws StateDatabaseException {
    database = StateDatabase.open(directory.resolve("state.db"));
    samples = TimeSeriesStore.open(database);
    monitors = new HostMonitorRegistry(samples, (host, inventoryAt) -> Map.of());
    round =
        new ForecastJob(
            monitors, samples, this::find, new PolicyChangeDetector(database), () -> configuration);
    foreseen = new AutoExtendForecasts(monitors::status, round::forecast, () -> NOW);
  }

  @AfterEach
  void close() {
    database.close();
  }

  private List<AuditRecord> find(AuditQuery query) {
    return audit.reversed().stream()
        .filter(record ->
            query.verbs().isEmpty()
                || query.verbs().stream()
                    .anyMatch(verb -> AuditQuery.matchesVerb(record.entry().verb(), verb)))
        .limit(query.limit())
        .toList();
  }

  /// Records a month in which the pool of `db1` grew by 1 GiB a day, up to the current usage of
  /// `host`.
  private void month(HostFixture host, double leapGib, int leapDay) {
    var polls = new ArrayList<MetricsPoll>();
    for (var hour = 0; hour <= 30 * 24; hour++) {
      var daysAgo = 30 - hour / 24.0;
      var before = daysAgo > 30 - leapDay ? leapGib : 0;
      var used = host.poolUsedBytes - (daysAgo + before) * HostFixture.GIB;
      polls.add(
          new MetricsPoll(
              NOW.minus(Duration.ofHours(30L * 24 - hour)),
              Map.of(new SeriesKey(host.name, HostFixture.POOL, SeriesMetric.DATA_USED), used)));
    }
    samples.addAll(polls);
    samples.flush();
    samples.rollUp(NOW);
  }

  @Test
  void aPoolThatGrowsIsFullOnADay() {
    var host = HostFixture.host("db1");
    month(host, 0, 0);
    monitors.onPoll(host.successfulPoll(NOW));
    assertThat(round.perform(NOW)).isAfter(NOW);
    var outlook = round.forecast("db1").orElseThrow();
    var date = ExhaustionForecast.first(outlook.datesOf(HostFixture.POOL)).orElseThrow();
    assertThat(date.kind()).isEqualTo(CapacityKind.DATA);
    assertThat(Duration.between(NOW, date.when().likely()))
        .isBetween(Duration.ofDays(48), Duration.ofDays(52));
    assertThat(
            foreseen
                .timeToFull("db1", HostFixture.POOL, AutoExtendTargetKind.POOL_DATA)
                .orElseThrow())
        .isBetween(Duration.ofDays(45), Duration.ofDays(51));
    assertThat(
            foreseen
                .fillBytesPerHour("db1", HostFixture.POOL, AutoExtendTargetKind.POOL_DATA)
                .orElseThrow())
        .isBetween(HostFixture.GIB / 26, HostFixture.GIB / 22);
    assertThat(foreseen.timeToFull("db1", HostFixture.POOL, AutoExtendTargetKind.POOL_METADATA))
        .isEmpty();
    assertThat(
            foreseen.fillBytesPerHour("db1", HostFixture.POOL, AutoExtendTargetKind.POOL_METADATA))
        .isEmpty();
    assertThat(foreseen.timeToFull("web1", HostFixture.POOL, AutoExtendTargetKind.POOL_DATA))
        .isEmpty();
  }

  @Test
  void autoExtendedStorageIsFullOnlyWhenVolumeGroupIs() {
    configuration =
        ConfigurationFixtures.with(
            "growth: [{name: g, pool: vg0/thin, threshold: 80%, step: 20%, reserve: 20GiB}]\n");
    var host = HostFixture.host("db1");
    month(host, 0, 0);
    monitors.onPoll(host.successfulPoll(NOW));
    round.perform(NOW);
    var outlook = round.forecast("db1").orElseThrow();
    var date = ExhaustionForecast.first(outlook.datesOf(HostFixture.POOL)).orElseThrow();
    assertThat(date.kind()).isEqualTo(CapacityKind.DATA_WITH_GROUP);
    assertThat(date.limitBytes()).isEqualTo(160.0 * HostFixture.GIB);
    assertThat(outlook.datesOf(HostFixture.POOL)).anyMatch(ExhaustionForecast::averted);
    assertThat(outlook.provisioning().get(HostFixture.POOL).reachableBytes())
        .isEqualTo(160 * HostFixture.GIB);
    var inventory = host.inventory(NOW);
    var group = inventory.pool(HostFixture.GROUP).orElseThrow();
    var purchase = outlook.purchase(inventory, group, NOW.plus(Duration.ofDays(182)));
    assertThat(purchase.neededBytes())
        .as("232 GiB, a fifth free, and the 20 GiB beside the pool")
        .isBetween(305.0 * HostFixture.GIB, 325.0 * HostFixture.GIB);
    assertThat(purchase.missingBytes()).isEqualTo(purchase.neededBytes() - 200.0 * HostFixture.GIB);
  }

  @Test
  void ruleChangeUpdatesForecastImmediately() {
    var host = HostFixture.host("db1");
    month(host, 0, 0);
    monitors.onPoll(host.successfulPoll(NOW));
    round.perform(NOW);
    var first = round.forecast("db1").orElseThrow();
    round.perform(NOW.plusSeconds(60));
    assertThat(round.forecast("db1")).containsSame(first);
    configuration =
        ConfigurationFixtures.with("growth: [{name: g, pool: vg0/thin, maximum: 120GiB}]\n");
    round.perform(NOW.plusSeconds(120));
    assertThat(
            round
                .forecast("db1")
                .orElseThrow()
                .provisioning()
                .get(HostFixture.POOL)
                .reachableBytes())
        .isEqualTo(120 * HostFixture.GIB);
    round.perform(NOW.plusSeconds(120).plus(Duration.ofHours(1)));
    assertThat(round.forecast("db1").orElseThrow().at()).isAfter(NOW.plusSeconds(3600));
  }

  /// LVM auto-extend counts only while the pool is monitored.
  @Test
  void autoExtendingPoolReachesVolumeGroupCapacity() {
    var host = HostFixture.host("db1");
    host.selfExtension = new Pool.AutoExtendRule(70, 20, true, null);
    var terms = new AutoExtendRuleSet(List.of());
    assertThat(terms.reachableBytes(host.inventory(NOW), pool(host)))
        .isEqualTo(180 * HostFixture.GIB);
    assertThat(terms.spaceForNextSteps(host.inventory(NOW))).isEmpty();
    host.selfExtension = new Pool.AutoExtendRule(70, 20, false, null);
    assertThat(terms.reachableBytes(host.inventory(NOW), pool(host))).isEqualTo(host.poolBytes);
  }

  @Test
  void aRestoreIsNoGrowth() {
    var host = HostFixture.host("db1").with(HostFixture.thin("data"));
    month(host, 15, 20);
    audit.add(
        record(NOW.minus(Duration.ofDays(10)), "volume.rollback", AuditResult.DONE, "data-uuid"));
    // The number of later snapshots must not matter.
    audit.addAll(
        Collections.nCopies(20_000, record(NOW, "snapshot.create", AuditResult.DONE, "data-uuid")));
    monitors.onPoll(host.successfulPoll(NOW));
    round.perform(NOW);
    var outlook =
        round
            .forecast("db1")
            .orElseThrow()
            .outlook(HostFixture.POOL, SeriesMetric.DATA_USED)
            .orElseThrow();
    assertThat(outlook)
        .isInstanceOfSatisfying(
            SeriesForecast.class,
            forecast -> {
              assertThat(forecast.adjustments())
                  .anyMatch(adjustment -> adjustment.event().kind() == UsageJumpEvent.Kind.RESTORE);
              assertThat(forecast.growthPerDay())
                  .isBetween(0.8 * HostFixture.GIB, 1.2 * HostFixture.GIB);
            });
  }

  /// A retention change affects the forecasts of the pools that hold the snapshots. A title change
  /// does not.
  @Test
  void otherRulesAreAnotherFutureOfThePoolsThatTheyFill() throws StateDatabaseException {
    var host = HostFixture.host("db1").with(HostFixture.thin("data"));
    host.with(HostFixture.ofPolicy(HostFixture.thin("data-1"), "nightly"));
    month(host, 0, 0);
    var history = ConfigurationHistory.open(database, () -> historyAt);
    inForce(history, 25, "title: One, retention: {daily: 7}");
    inForce(history, 15, "title: One, retention: {daily: 14}");
    inForce(history, 5, "title: Two, retention: {daily: 14}");
    var changes = new PolicyChangeDetector(database);
    var inventory = host.inventory(NOW);
    assertThat(changes.events(inventory, NOW.minus(Duration.ofDays(30))))
        .isEqualTo(
            Map.of(
                HostFixture.POOL,
                List.of(
                    new UsageJumpEvent(
                        NOW.minus(Duration.ofDays(15)), UsageJumpEvent.Kind.NEW_RULES))));
    assertThat(changes.events(inventory, NOW.minus(Duration.ofDays(7)))).isEmpty();

    monitors.onPoll(host.successfulPoll(NOW));
    round.perform(NOW);
    assertThat(
            round
                .forecast("db1")
                .orElseThrow()
                .outlook(HostFixture.POOL, SeriesMetric.DATA_USED)
                .orElseThrow())
        .isInstanceOfSatisfying(
            SeriesForecast.class,
            forecast ->
                assertThat(forecast.adjustments())
                    .anyMatch(made -> made.event().kind() == UsageJumpEvent.Kind.NEW_RULES));
  }

  private void inForce(ConfigurationHistory history, int daysAgo, String policy) {
    historyAt = NOW.minus(Duration.ofDays(daysAgo));
    var text =
        ConfigurationFixtures.HOSTS
            + "policies: [{id: nightly, volumes: [{name: data}], schedule: '@daily', %s}]\n"
                .formatted(policy);
    history.record(List.of(new ConfigSourceFile("lumeo.yaml", text)), "ann", "because");
  }

  @Test
  void auditLogAttributesUsageChanges() {
    var inventory = HostFixture.host("db1").with(HostFixture.thin("data")).inventory(NOW);
    var records =
        List.of(
            record(NOW, "grow.pool-data", AuditResult.DONE, HostFixture.POOL),
            record(NOW, "begin.volume.trim", AuditResult.DONE, "data-uuid"),
            record(NOW, "volume.trim", AuditResult.PARTIAL, "data-uuid"),
            record(NOW, "volume.trim", AuditResult.FAILED, "data-uuid"),
            record(NOW, "snapshot.create", AuditResult.DONE, "data-uuid"),
            record(NOW, "trash.purge", AuditResult.DONE, "gone-uuid"),
            record(NOW, "configuration.apply", AuditResult.DONE, ""));
    var events = ForecastEventExtractor.of(records, inventory);
    assertThat(events.get(HostFixture.POOL))
        .extracting(UsageJumpEvent::kind)
        .containsExactlyInAnyOrder(
            UsageJumpEvent.Kind.EXTENSION,
            UsageJumpEvent.Kind.TRIM,
            UsageJumpEvent.Kind.SNAPSHOT_DELETION);
    assertThat(events.get("data-uuid"))
        .extracting(UsageJumpEvent::kind)
        .containsExactly(UsageJumpEvent.Kind.TRIM);
    assertThat(events).doesNotContainKey(HostFixture.GROUP);
  }

  @Test
  void manualChangesAreRecognized() {
    var inventory = HostFixture.host("db1").with(HostFixture.thin("data")).inventory(NOW);
    var records =
        List.of(
            record(NOW, "begin.pool.extend", AuditResult.DONE, HostFixture.POOL),
            record(NOW, "pool.extend", AuditResult.DONE, HostFixture.POOL),
            record(NOW, "volume.trim", AuditResult.DONE, "data-uuid"),
            record(NOW, "trash.purge", AuditResult.FAILED, "data-uuid"),
            record(NOW, "volume.rollback", AuditResult.DONE, "data-uuid"),
            record(NOW, "volume.rename", AuditResult.DONE, "data-uuid"),
            record(NOW, "grow.delegate", AuditResult.DONE, HostFixture.POOL));
    var events = ForecastEventExtractor.of(records, inventory);
    assertThat(events.get(HostFixture.POOL))
        .extracting(UsageJumpEvent::kind)
        .containsExactly(
            UsageJumpEvent.Kind.EXTENSION, UsageJumpEvent.Kind.TRIM, UsageJumpEvent.Kind.RESTORE);
    assertThat(events.get("data-uuid"))
        .extracting(UsageJumpEvent::kind)
        .containsExactly(UsageJumpEvent.Kind.TRIM, UsageJumpEvent.Kind.RESTORE);
  }

  /// The forecast misses this burst: the pool is half empty but will be full within an hour.
  @Test
  void aBurstIsForeseenByItsRate() {
    var host = HostFixture.host("db1");
    for (var minute = 0; minute < 10; minute++) {
      host.poolUsedBytes += 2 * HostFixture.GIB;
      monitors.onPoll(host.successfulPoll(NOW.plusSeconds(minute * 60L)));
    }
    assertThat(foreseen.timeToFull("db1", HostFixture.POOL, AutoExtendTargetKind.POOL_DATA))
        .contains(Duration.ofMinutes(15));
    assertThat(foreseen.fillBytesPerHour("db1", HostFixture.POOL, AutoExtendTargetKind.POOL_DATA))
        .hasValue(120 * HostFixture.GIB);
    assertThat(foreseen.fillBytesPerHour("db1", "gone", AutoExtendTargetKind.FILE_SYSTEM))
        .isEmpty();
  }

  @Test
  void fileSystemsAndStoresAreForeseenToo() {
    var host =
        HostFixture.host("db1")
            .with(HostFixture.mounted("home", 8 * HostFixture.GIB))
            .with(HostFixture.snapshot("snap", "home-uuid", NOW, HostFixture.GIB));
    var series = HostForecast.series(host.inventory(NOW));
    assertThat(series)
        .extracting(SeriesKey::measure)
        .containsExactly(
            SeriesMetric.DATA_USED,
            SeriesMetric.DATA_USED,
            SeriesMetric.METADATA_USED,
            SeriesMetric.FILE_SYSTEM_USED,
            SeriesMetric.DATA_USED);
    var outlook =
        HostForecast.of(host.inventory(NOW), Map.of(), Map.of(), Map.of(), List.of(), NOW);
    assertThat(outlook.dates())
        .extracting(ExhaustionForecast::kind)
        .contains(CapacityKind.FILE_SYSTEM, CapacityKind.SNAPSHOT_STORE, CapacityKind.METADATA);
    assertThat(outlook.dates()).noneMatch(date -> date.when().isPredicted());
  }

  private static Pool pool(HostFixture host) {
    return host.inventory(NOW).pools().getLast();
  }

  private static AuditRecord record(Instant at, String verb, AuditResult result, String target) {
    return new AuditRecord(
        1,
        "id",
        at,
        AuditEntry.of("policy:p", "schedule", verb, result, "because")
            .withSystem("db1")
            .withTargets(List.of(target), ""),
        "",
        "");
  }
}
