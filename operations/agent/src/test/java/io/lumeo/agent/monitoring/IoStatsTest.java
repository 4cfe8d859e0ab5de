package io.lumeo.agent.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.lumeo.block.StorageException;
import io.lumeo.block.stats.IoCounters;
import io.lumeo.block.stats.OperationCounters;
import io.lumeo.forecasts.DiskCounters;
import io.lumeo.forecasts.DiskRates;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.iostat.IoSample;
import io.lumeo.storage.iostat.IoSource;
import io.lumeo.storage.iostat.IoStatCalculator;
import io.lumeo.storage.iostat.IoStatReport;
import io.lumeo.storage.iostat.IoStatRow;
import io.lumeo.storage.iostat.JobIoMeter;
import io.lumeo.storage.iostat.OperationRates;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.DoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests the way from counters to reports and time series.
class IoStatsTest {
  private static final Instant NOW = Instant.parse("2026-03-01T00:00:00Z");
  private static final Duration TEN_SECONDS = Duration.ofSeconds(10);
  private static final String DB = "db-uuid";

  private final HostFixture host =
      HostFixture.host("db1")
          .with(HostFixture.thin("db"))
          .with(HostFixture.thinSnapshot("snap", DB, NOW));
  private final Inventory inventory = host.successfulPoll(NOW).inventory();

  /// Reads of 4 KiB, of which the fast ones take 10 us and the slow ones 100 ms.
  private static IoCounters reads(long fast, long slow, long ageSeconds, long pendingSeconds) {
    var histogram =
        OperationCounters.bucketBoundsSeconds().stream()
            .map(bound -> bound == 1e-5 ? fast : bound == 0.1 ? slow : 0L)
            .toList();
    var none = new OperationCounters(0, 0, 0L, histogram.stream().map(_ -> 0L).toList());
    return new IoCounters(
        new OperationCounters(
            fast + slow, 4096 * (fast + slow), 10 * fast + 100_000 * slow, histogram),
        none,
        none,
        0L,
        pendingSeconds > 0,
        pendingSeconds * 1_000_000,
        ageSeconds * 1_000_000);
  }

  private static IoSample sample(IoCounters... gateways) {
    return IoSample.of(
        IntStream.range(0, gateways.length)
            .mapToObj(i -> new IoSource(IoSource.Kind.VOLUME, DB, "", "gateway-" + i, gateways[i]))
            .toList());
  }

  private IoStatReport report(IoSample earlier, IoSample later, Duration elapsed) {
    return IoStatCalculator.between(earlier, later, elapsed, inventory, NOW);
  }

  private static IoStatRow row(IoStatReport report, String uuid) {
    return report.rows().stream().filter(row -> row.uuid().equals(uuid)).findFirst().orElseThrow();
  }

  /// OpenZFS 3633 and 7935: averages since the start, and latencies diluted by idle time.
  @Test
  void figuresCoverOnlyTheRequestsOfTheInterval() {
    var report =
        report(
            sample(reads(1_000_000, 0, 500, 0)), sample(reads(1_000_000, 1, 510, 0)), TEN_SECONDS);

    assertThat(row(report, DB).iops()).isEqualTo(0.1);
    assertThat(row(report, DB).latencySeconds()).isCloseTo(0.1, within(1e-9));
    assertThat(row(report, HostFixture.POOL).read()).isEqualTo(row(report, DB).read());
  }

  @Test
  void gatewaysAreAddedUpWithTheirHistograms() {
    var idle = reads(0, 0, 100, 0);
    var read =
        row(
                report(
                    sample(idle, idle),
                    sample(reads(980, 0, 110, 0), reads(0, 20, 110, 0)),
                    TEN_SECONDS),
                DB)
            .read();

    assertThat(read)
        .isNotNull()
        .extracting(OperationRates::perSecond, OperationRates::p99Seconds)
        .containsExactly(100.0, 0.1);
  }

  @Test
  void aHangingRequestOutweighsFastOnes() {
    var report =
        report(sample(reads(0, 0, 100, 20)), sample(reads(50_000, 0, 110, 30)), TEN_SECONDS);

    assertThat(row(report, DB).latencySeconds()).isEqualTo(30);
    assertThat(IoSeries.of(report, inventory).values())
        .containsEntry(new SeriesKey("db1", DB, SeriesMetric.STALL_TIME), 30.0);
  }

  @Test
  void aKernelDeviceHangsIfNothingCompletes() {
    var stuck = sample(new DiskCounters(5, 5, 5, 5, 5, 5, 1, 5, 5).toIoCounters());

    assertThat(row(report(stuck, stuck, TEN_SECONDS), DB).latencySeconds()).isEqualTo(10);
  }

  @Test
  void aClockThatJumpsChangesNoRate() {
    var earlier = sample(reads(0, 0, 100, 0));
    var later = sample(reads(1000, 0, 110, 0));

    assertThat(row(report(earlier, later, Duration.ofDays(1)), DB).iops()).isEqualTo(100);
    assertThat(row(report(earlier, later, Duration.ofDays(-1)), DB).iops()).isEqualTo(100);
  }

  /// A server that restarts at random, and is sometimes not reached, serves 100 reads a second.
  @Test
  void noRateIsNegativeOrIncludesEarlierRequests() {
    var random = new Random(83);
    var earlier = IoSample.EMPTY;
    long age = 1000;
    for (int i = 0; i < 1000; i++) {
      boolean restarts = age > 0 && random.nextInt(4) == 0;
      long before = age;
      age = restarts ? random.nextLong(Math.min(age, 10)) : age + 10;
      var later =
          random.nextInt(5) == 0 ? IoSample.missing("down") : sample(reads(100 * age, 0, age, 0));
      var pool = row(report(earlier, later, TEN_SECONDS), HostFixture.POOL);

      if (later.sources().isEmpty() || (earlier.sources().isEmpty() && age >= 10)) {
        assertThat(pool.read()).as("age %d after %d", age, before).isNull();
      } else {
        assertThat(pool.iops())
            .as("age %d after %d", age, before)
            .isEqualTo(restarts ? 10.0 * age : 100);
      }
      earlier = later;
    }
  }

  @Test
  void aPoolWithoutClientsIsIdleUnlessAGatewayIsMissing() {
    var disk =
        IoSample.of(
            List.of(
                new IoSource(
                    IoSource.Kind.DISK, HostFixture.POOL, "disk-1", "", reads(0, 0, 5, 0))));
    var partial = disk.plus(IoSample.missing("gateway-1 is down"));

    assertThat(row(report(disk, disk, TEN_SECONDS), HostFixture.POOL).read())
        .isEqualTo(new OperationRates(0.0, 0, null, null));
    assertThat(row(report(disk, partial, TEN_SECONDS), HostFixture.POOL).read()).isNull();
  }

  @Test
  void deletedVolumesHaveNoRowsAndSnapshotsNoSeries() {
    var fresh = reads(10, 0, 1, 0);
    var report =
        report(
            IoSample.EMPTY,
            IoSample.of(
                List.of(IoSource.ofVolume("gone", fresh), IoSource.ofVolume("snap-uuid", fresh))),
            TEN_SECONDS);

    assertThat(report.rows())
        .extracting(IoStatRow::uuid)
        .contains("snap-uuid")
        .doesNotContain("gone");
    assertThat(IoSeries.of(report, inventory).values().keySet())
        .extracting(SeriesKey::uuid)
        .contains(HostFixture.POOL)
        .doesNotContain("snap-uuid");
  }

  @Test
  void aClosedVolumeIsLeftOutOnlyIfItIsKnownToBeIdle() {
    var earlier = IoSample.of(List.of(IoSource.ofVolume("snap-uuid", reads(10, 0, 1, 0))));
    var later = IoSample.of(List.of(IoSource.ofVolume("snap-uuid", reads(10, 0, 11, 0))));

    assertThat(row(report(IoSample.EMPTY, later, TEN_SECONDS), "snap-uuid").read()).isNull();
    assertThat(report(earlier, later, TEN_SECONDS).rows())
        .extracting(IoStatRow::uuid)
        .doesNotContain("snap-uuid");
  }

  @Test
  void aSnapshotIsNamedAfterItsVolume() {
    var sample = IoSample.of(List.of(IoSource.ofVolume("snap-uuid", reads(10, 0, 1, 0))));

    assertThat(row(report(IoSample.EMPTY, sample, TEN_SECONDS), "snap-uuid").name())
        .endsWith("/db@snap");
  }

  @Test
  void disksKeepTheirPlacesWhicheverIsBusier() {
    var disks =
        List.of(
            new IoSource(IoSource.Kind.DISK, HostFixture.POOL, "metadata", "", reads(9, 0, 1, 5)),
            new IoSource(IoSource.Kind.DISK, HostFixture.POOL, "data", "", reads(1, 0, 1, 0)));

    assertThat(report(IoSample.EMPTY, IoSample.of(disks), TEN_SECONDS).rows())
        .extracting(IoStatRow::name)
        .containsSequence("data", "metadata");
  }

  @Test
  void aJobIsListedWhileItRuns() throws StorageException {
    var sampler = new IoSampler((_, _) -> Map.of());
    var subject = UUID.randomUUID().toString();
    try (var job = JobIoMeter.start(HostFixture.POOL, "backup", subject)) {
      job.addRead(3_600_000);
      assertThat(
              report(IoSample.EMPTY, sampler.read(host.setup(), inventory), Duration.ofHours(1))
                  .rows())
          .filteredOn(row -> row.detail().equals(subject))
          .extracting(IoStatRow::read)
          .containsExactly(new OperationRates(null, 1000, null, null));
    }
    assertThat(JobIoMeter.running().sources()).noneMatch(source -> source.detail().equals(subject));
  }

  @Test
  void ratesWeighTheirSecondsAndLatenciesTheirRequests() {
    var report = report(sample(reads(0, 0, 100, 0)), sample(reads(500, 0, 110, 0)), TEN_SECONDS);

    assertThat(IoSeries.of(report, inventory).weights())
        .containsEntry(new SeriesKey("db1", DB, SeriesMetric.READ_IOPS), 10.0)
        .containsEntry(new SeriesKey("db1", DB, SeriesMetric.READ_LATENCY), 500.0);
  }

  @Test
  void aThinPoolHasTheDiskLatencyOfItsVolumeGroup() {
    var disk =
        new IoSource(IoSource.Kind.DISK, HostFixture.GROUP, "/dev/sda", "", reads(0, 10, 1, 0));
    var report = report(IoSample.EMPTY, IoSample.of(List.of(disk)), TEN_SECONDS);

    assertThat(IoSeries.of(report, inventory).values())
        .containsEntry(new SeriesKey("db1", HostFixture.GROUP, SeriesMetric.DISK_LATENCY), 0.1)
        .containsEntry(new SeriesKey("db1", HostFixture.POOL, SeriesMetric.DISK_LATENCY), 0.1);
  }

  @Test
  void aThrottledVolumeIsSlowOnlyIfARequestHangs() {
    var slow = new OperationRates(1.0, 4096, 2.0, null);
    DoubleFunction<IoStatRow> throttled =
        pending ->
            new IoStatRow(IoSource.Kind.VOLUME, DB, "", "", "", slow, slow, null, 0.9, pending);

    assertThat(throttled.apply(0).latencySeconds()).isEqualTo(2);
    assertThat(DiskRates.of(throttled.apply(0)).orElseThrow().latencySeconds()).isNull();
    assertThat(DiskRates.of(throttled.apply(30)).orElseThrow().latencySeconds()).isEqualTo(30);
  }

  @Test
  void aReportIsStaleOnceTheNextIsOverdue() {
    var report = report(IoSample.EMPTY, IoSample.EMPTY, TEN_SECONDS);

    assertThat(report.isCurrent(NOW.plusSeconds(19))).isTrue();
    assertThat(report.isCurrent(NOW.plusSeconds(20))).isFalse();
  }
}
