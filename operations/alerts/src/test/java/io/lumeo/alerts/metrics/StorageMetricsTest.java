package io.lumeo.alerts.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.AlertEvaluator;
import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.AlertState;
import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.alerts.EvaluatorHarness;
import io.lumeo.alerts.InventoryFixtures;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.testing.RecordCopy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StorageMetricsTest {
  private static final Instant NOW = InventoryFixtures.TAKEN.plusSeconds(30);
  private static final Map<String, String> POOL =
      Map.of("host", "db1", "vg", "vg0", "pool", "pool0");

  @Test
  void noAlertRuleReadsThePropertiesOfVolumes() {
    var properties = StorageMetrics.ofVolumeProperties(InventoryFixtures.db1(), List.of());

    assertThat(properties).isNotEmpty();
    for (var metric : properties.stream().map(MetricSample::metric).distinct().toList()) {
      assertThat(BuiltInAlertRules.defaults())
          .noneMatch(rule -> rule.measure().expression().contains(metric));
    }
  }

  @Test
  void everythingSeenIsAMetricThatExistsWithItsLabels() {
    var families = Stream.of(Metric.values()).collect(Collectors.toMap(Metric::id, f -> f));
    for (var harness : StorageMetrics.of(InventoryFixtures.db1(), List.of(), NOW)) {
      assertThat(families).containsKey(harness.metric());
      assertThat(families.get(harness.metric()).labels())
          .as(harness.metric())
          .containsExactlyInAnyOrderElementsOf(harness.labels().keySet());
    }
  }

  @Test
  void eachFailingGatewayHasASeriesOfItsOwn() {
    var faults =
        List.of(
            ComponentSupervisor.fault("gateway-1", "S3 port"),
            ComponentSupervisor.fault("gateway-2", "S3 port"));

    assertThat(
            StorageMetrics.ofChecks(
                new HealthCheckResult(InventoryFixtures.db1(), faults, List.of())))
        .extracting(sample -> sample.labels().get("component"))
        .containsExactly("gateway-1 of db1", "gateway-2 of db1");
  }

  @Test
  void poolsAndVolumesAreSeenWithTheirNames() {
    assertThat(StorageMetrics.of(InventoryFixtures.db1(), List.of(), NOW))
        .contains(
            MetricSample.of("lumeo_host_up", Map.of("host", "db1"), 1),
            MetricSample.of("lumeo_inventory_age_seconds", Map.of("host", "db1"), 30),
            MetricSample.of("lumeo_thin_pool_data_used_bytes", POOL, 40.0 * InventoryFixtures.GIB)
                .withSubject("pool-uuid"),
            MetricSample.of(
                    "lumeo_vg_free_bytes",
                    Map.of("host", "db1", "vg", "vg0"),
                    10.0 * InventoryFixtures.GIB)
                .withSubject("vg-uuid"),
            MetricSample.of(
                    "lumeo_snapshot_cow_used_ratio",
                    Map.of("host", "db1", "vg", "vg0", "pool", "", "lv", "root-snap"),
                    0.5)
                .withSubject("root-snap-uuid"),
            MetricSample.of(
                    "lumeo_lv_mapped_bytes",
                    Map.of("host", "db1", "vg", "vg0", "pool", "pool0", "lv", "data"),
                    30.0 * InventoryFixtures.GIB)
                .withSubject("data-uuid"),
            MetricSample.of(
                    "lumeo_filesystem_avail_bytes",
                    Map.of("host", "db1", "vg", "vg0", "pool", "", "lv", "root", "mountpoint", "/"),
                    1.0 * InventoryFixtures.GIB)
                .withSubject("root-uuid"),
            MetricSample.of(
                    "lumeo_thin_pool_data_size_bytes",
                    Map.of("host", "db1", "vg", "", "pool", "images"),
                    10.0 * InventoryFixtures.GIB)
                .withSubject("lumeo-uuid"))
        .extracting(MetricSample::metric)
        .contains("lumeo_vg_extension_step_bytes");
  }

  @Test
  void aPoolThatRepeatsAnotherIsNotWarnedOfAgain() {
    var host = InventoryFixtures.db1();
    var whole = host.pool("lumeo-uuid").orElseThrow();
    var traits =
        RecordCopy.of(whole.traits())
            .set(PoolTraits::sharing)
            .to(PoolTraits.SpaceSharing.ALL_SPACE)
            .build();
    var part =
        RecordCopy.of(whole)
            .set(Pool::uuid)
            .to("part")
            .set(Pool::name)
            .to("tenant")
            .set(Pool::traits)
            .to(traits)
            .build();

    assertThat(
            StorageMetrics.of(
                RecordCopy.of(host).set(Inventory::pools).to(List.of(whole, part)).build(),
                List.of(),
                NOW))
        .extracting(MetricSample::subject)
        .contains("lumeo-uuid")
        .doesNotContain("part");
  }

  /// Retention moves an invalid snapshot to the trash. It was already reported under its original
  /// name.
  @Test
  void trashedSnapshotRaisesNoInvalidAlert() {
    var inventory = InventoryFixtures.db1();
    var trashed =
        new Inventory(
            inventory.system(),
            inventory.takenAt(),
            inventory.pools(),
            inventory.volumes().stream().map(StorageMetricsTest::inTrash).toList(),
            inventory.devices(),
            inventory.warnings());
    assertThat(StorageMetrics.of(trashed, List.of(), NOW))
        .extracting(MetricSample::metric)
        .contains("lumeo_lv_info")
        .doesNotContain("lumeo_snapshot_invalid", "lumeo_snapshot_cow_used_ratio");
  }

  private static Volume inTrash(Volume volume) {
    var tags = new TreeSet<>(volume.tags());
    tags.add(VolumeTags.trash(volume.name()));
    return volume.withTags(tags);
  }

  @Test
  void virtualSizesAreCountedWithAndWithoutSnapshots() {
    assertThat(values("lumeo_thin_pool_virtual_bytes", "all")).containsExactly(120.0, 0.0);
    assertThat(values("lumeo_thin_pool_virtual_bytes", "no_snapshots")).containsExactly(60.0, 0.0);
  }

  private static List<Double> values(String metric, String scope) {
    return StorageMetrics.of(InventoryFixtures.db1(), List.of(), NOW).stream()
        .filter(harness -> harness.metric().equals(metric) && harness.has(Map.of("scope", scope)))
        .map(harness -> harness.value() / InventoryFixtures.GIB)
        .toList();
  }

  @Test
  void newerPollOverridesInventory() {
    var fresher =
        List.of(
            new UsageSample(
                "pool-uuid",
                new SpaceUsage(50 * InventoryFixtures.GIB, 49 * InventoryFixtures.GIB),
                null,
                new HealthStatus(HealthStatus.State.READ_ONLY, "metadata is full")),
            new UsageSample(
                "root-snap-uuid",
                new SpaceUsage(2 * InventoryFixtures.GIB, 2 * InventoryFixtures.GIB),
                null,
                new HealthStatus(HealthStatus.State.INVALID, "overflowed")));
    var harness = new EvaluatorHarness();
    harness.last =
        AlertEvaluator.evaluate(
            AlertState.empty(),
            StorageMetrics.of(InventoryFixtures.db1(), fresher, NOW),
            AlertSettings.defaults(),
            NOW);
    assertThat(harness.last.firing())
        .extracting(notice -> notice.alert().rule())
        .containsExactlyInAnyOrder(
            "PoolDataFull", "PoolReadOnly", "SnapshotInvalid", "FileSystemFull");
  }

  @ParameterizedTest
  @CsvSource({
    "OK, false, rw",
    "UNKNOWN, false, rw",
    "DEGRADED, false, needs_check",
    "DEGRADED, true, rw",
    "OUT_OF_SPACE, false, out_of_data",
    "READ_ONLY, false, ro",
    "INVALID, false, failed",
    "FAILED, false, failed"
  })
  void aPoolIsInOneState(HealthStatus.State health, boolean missing, String state) {
    var inventory =
        InventoryFixtures.of(
            new HealthStatus(health, "x"), new Pool.AutoExtendRule(80, 20, false, null), missing);
    var harness = StorageMetrics.of(inventory, List.of(), NOW);
    var ones =
        harness.stream()
            .filter(one -> one.metric().equals("lumeo_thin_pool_state") && one.has(POOL))
            .filter(one -> one.value() == 1)
            .map(one -> one.labels().get("state"));
    assertThat(ones).containsExactly(state);
    assertThat(harness)
        .contains(
            MetricSample.of("lumeo_thin_pool_autoextend_misconfigured", POOL, 1)
                .withSubject("pool-uuid"),
            MetricSample.of(
                    "lumeo_vg_missing_pvs", Map.of("host", "db1", "vg", "vg0"), missing ? 1 : 0)
                .withSubject("vg-uuid"));
  }

  @Test
  void snapshotsWithTheSameStoredNameHaveDistinctSeries() {
    var host = InventoryFixtures.db1();
    var volumes = new ArrayList<>(host.volumes());
    volumes.add(
        RecordCopy.of(host.volume("vg0/root-snap").orElseThrow())
            .set(Volume::uuid)
            .to("other")
            .set(Volume::origin)
            .to("data-uuid")
            .build());

    assertThat(StorageMetrics.of(host.withVolumes(volumes), List.of(), InventoryFixtures.TAKEN))
        .filteredOn(one -> one.metric().equals(Metric.LV_SIZE_BYTES.id()))
        .map(one -> one.labels().get("lv"))
        .doesNotHaveDuplicates()
        .contains("root@root-snap", "data@root-snap");
  }

  @Test
  void aHostThatDoesNotAnswerIsSeenByItsAge() {
    assertThat(StorageMetrics.unreachable("db1", null, NOW))
        .containsExactly(MetricSample.of("lumeo_host_up", Map.of("host", "db1"), 0));
    assertThat(StorageMetrics.unreachable("db1", NOW.minusSeconds(100), NOW))
        .contains(MetricSample.of("lumeo_inventory_age_seconds", Map.of("host", "db1"), 100));
  }
}
