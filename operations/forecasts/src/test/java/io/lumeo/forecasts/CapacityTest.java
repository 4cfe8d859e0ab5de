package io.lumeo.forecasts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.lumeo.forecasts.trend.BurstFillRate;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.RaidLayout;
import io.lumeo.storage.ReplicatedSpace;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.testing.SamplePoolTraits;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class CapacityTest {
  private static final Instant NOW = SyntheticUsagePattern.at(90);
  private static final ForecastResult GROWS =
      look(SyntheticUsagePattern.LINEAR); // 380 at day 90, 2 a day
  private static final ForecastResult UNKNOWN = Forecaster.forecast(List.of(), List.of(), NOW);

  private static ForecastResult look(SyntheticUsagePattern shape) {
    return Forecaster.forecast(shape.samples(1, 0, 90, Duration.ofDays(1)), List.of(), NOW);
  }

  @Test
  void theEarliestDateThatNothingAvertsIsTheOne() {
    var dates =
        ExhaustionForecast.of(
            List.of(
                new ExhaustionForecast.Resource("p", CapacityKind.METADATA, GROWS, 480),
                new ExhaustionForecast.Resource("p", CapacityKind.DATA_WITH_GROUP, GROWS, 600),
                new ExhaustionForecast.Resource("p", CapacityKind.DATA, GROWS, 400),
                new ExhaustionForecast.Resource("v", CapacityKind.FILE_SYSTEM, UNKNOWN, 10),
                new ExhaustionForecast.Resource("s", CapacityKind.SNAPSHOT_STORE, GROWS, 5000)));
    assertThat(dates)
        .extracting(ExhaustionForecast::kind)
        .startsWith(CapacityKind.DATA, CapacityKind.METADATA, CapacityKind.DATA_WITH_GROUP);
    assertThat(dates.getFirst().averted()).isTrue();
    assertThat(ExhaustionForecast.first(dates).orElseThrow().kind())
        .isEqualTo(CapacityKind.METADATA);
    assertThat(dates)
        .filteredOn(date -> date.kind() == CapacityKind.FILE_SYSTEM)
        .allMatch(date -> date.confidence() == ForecastConfidence.INSUFFICIENT_DATA)
        .allMatch(date -> !date.when().isPredicted());
  }

  @Test
  void fullVolumeGroupDoesNotAvertExhaustion() {
    var dates =
        ExhaustionForecast.of(
            List.of(
                new ExhaustionForecast.Resource("p", CapacityKind.DATA, GROWS, 400),
                new ExhaustionForecast.Resource("p", CapacityKind.DATA_WITH_GROUP, GROWS, 400),
                new ExhaustionForecast.Resource("q", CapacityKind.DATA_WITH_GROUP, GROWS, 900)));
    assertThat(ExhaustionForecast.first(dates).orElseThrow().uuid()).isEqualTo("p");
    assertThat(ExhaustionForecast.first(List.of())).isEmpty();
  }

  @Test
  void aPoolReachesAsFarAsTheGroupTheReserveAndTheCapAllow() {
    assertThat(new PoolHeadroom(100, 50, 0, null).reachableBytes()).isEqualTo(150);
    assertThat(new PoolHeadroom(100, 50, 20, null).reachableBytes()).isEqualTo(130);
    assertThat(new PoolHeadroom(100, 50, 20, 120L).reachableBytes()).isEqualTo(120);
    assertThat(new PoolHeadroom(100, 50, 70, null).reachableBytes()).isEqualTo(100);
    assertThat(new PoolHeadroom(100, 50, 0, 80L).reachableBytes()).isEqualTo(100);
  }

  private static List<TimeSeriesSample> minutes(double... values) {
    var samples = new ArrayList<TimeSeriesSample>();
    for (var i = 0; i < values.length; i++) {
      samples.add(
          new TimeSeriesSample(NOW.minus(Duration.ofMinutes(values.length - 1L - i)), values[i]));
    }
    return samples;
  }

  @Test
  void aBurstIsMeasuredInMinutesToFull() {
    var burn = BurstFillRate.of(minutes(0, 60, 120, 180, 240, 300, 360), 960, NOW);
    assertThat(burn.bytesPerSecond()).isCloseTo(1, within(1e-9));
    assertThat(burn.toFull()).isEqualTo(Duration.ofMinutes(10));
    assertThat(burn.fillsWithin(Duration.ofMinutes(30))).isTrue();
    assertThat(burn.fillsWithin(Duration.ofMinutes(10))).isTrue();
    assertThat(burn.fillsWithin(Duration.ofMinutes(9))).isFalse();
  }

  @Test
  void theFastMinutesOfTheLastTenCountAndOldOnesDoNot() {
    var burn =
        BurstFillRate.of(
            minutes(
                0, 60000, 60000, 60000, 60000, 60000, 60000, 60000, 60000, 60060, 60060, 60060,
                60660),
            120660,
            NOW);
    assertThat(burn.bytesPerSecond()).isBetween(1.0, 10.0);
    assertThat(BurstFillRate.of(minutes(5, 5, 5, 5, 5, 5), 10, NOW))
        .isEqualTo(new BurstFillRate(0, null));
    assertThat(BurstFillRate.of(minutes(9, 8, 7, 6, 5, 4), 10, NOW).fillsWithin(Duration.ofDays(1)))
        .isFalse();
    assertThat(BurstFillRate.of(minutes(1, 2, 3), 10, NOW).toFull()).as("too few").isNull();
    assertThat(BurstFillRate.of(minutes(0, 60, 120, 180, 240), 100, NOW).toFull())
        .isEqualTo(Duration.ZERO);
  }

  @Test
  void aBurstThatEndedFiveMinutesAgoIsNone() {
    assertThat(BurstFillRate.of(minutes(0, 60, 120, 120, 120, 120, 120), 200, NOW).toFull())
        .isNotNull();
    assertThat(BurstFillRate.of(minutes(0, 60, 120, 120, 120, 120, 120, 120), 200, NOW).toFull())
        .isNull();
  }

  @Test
  void pauseExtendsTimeToFull() {
    assertThat(BurstFillRate.of(minutes(0, 600, 1200, 1800), 1810, NOW).toFull())
        .isEqualTo(Duration.ofSeconds(1));
    assertThat(BurstFillRate.of(minutes(0, 600, 1200, 1800, 1800, 1801), 1810, NOW))
        .isEqualTo(new BurstFillRate(10, Duration.ofMinutes(2)));
    assertThat(BurstFillRate.of(minutes(0, 600, 1200, 1800, 1800), 1800, NOW).toFull())
        .as("it has stopped because it is full")
        .isZero();
  }

  @Test
  void aWriterThatHasStoppedRaisesNoAlert() {
    var writing = minutes(0, 600, 1200, 1800);
    var stopped = minutes(0, 600, 1200, 1800, 1800);

    assertThat(BurstFillRate.of(writing, 2000, NOW).sustainedToFull(writing, 2000)).isNotNull();
    assertThat(BurstFillRate.of(stopped, 2000, NOW).sustainedToFull(stopped, 2000)).isNull();
  }

  @Test
  void requirementUsesP90() {
    var inHalfAYear = SyntheticUsagePattern.at(90 + 180);
    var purchase =
        CapacityRequirement.until(
            inHalfAYear,
            700,
            600,
            List.of(
                new CapacityRequirement.Item(GROWS, 500, 380),
                new CapacityRequirement.Item(UNKNOWN, 100, 50)),
            0.2);
    assertThat(purchase.currentBytes()).isEqualTo(700);
    assertThat(purchase.unknown()).isEqualTo(1);
    var least = 600 + (380 + 2 * 180) / 0.8 - 500;
    assertThat(purchase.neededBytes()).isBetween(least * 0.99, least * 1.2);
    assertThat(purchase.missingBytes()).isEqualTo(purchase.neededBytes() - 700);
    var enough =
        CapacityRequirement.until(
            NOW, 900, 600, List.of(new CapacityRequirement.Item(GROWS, 500, 380)), 0);
    assertThat(enough).isEqualTo(new CapacityRequirement(900, 600, 0, 0));
    assertThat(CapacityRequirement.total(List.of(purchase, enough)).missingBytes())
        .as("free space of one group does not help another")
        .isEqualTo(purchase.missingBytes());
    assertThatThrownBy(() -> CapacityRequirement.until(NOW, 1, 1, List.of(), 1))
        .hasMessage("invalid headroom 1.0: must be at least 0 and less than 1");
  }

  @Test
  void newItemsStillNeedHeadroom() {
    assertThat(
            CapacityRequirement.until(
                NOW, 100, 100, List.of(new CapacityRequirement.Item(UNKNOWN, 100, 96)), 0.25))
        .isEqualTo(new CapacityRequirement(100, 128, 28, 1));
  }

  @Test
  void freeingSpaceGainsTime() {
    var change = WhatIfForecast.freed("keep 6 monthly snapshots instead of 12", 40, GROWS, 500);
    assertThat(change.gained()).isBetween(Duration.ofDays(19), Duration.ofDays(21));
    assertThat(WhatIfForecast.freed("one more volume", -40, GROWS, 500).gained())
        .isBetween(Duration.ofDays(-21), Duration.ofDays(-19));
    assertThat(WhatIfForecast.freed("a new shelf", 1e9, GROWS, 500).gained()).isNull();
  }

  private static Volume volume(String uuid, Volume.Kind kind, long sizeBytes, boolean active) {
    return new Volume(
        uuid,
        uuid,
        "p",
        kind,
        sizeBytes,
        null,
        null,
        null,
        null,
        new TreeSet<>(),
        active,
        false,
        false,
        null,
        HealthStatus.ok(),
        Set.of());
  }

  private static final Pool POOL =
      new Pool(
          "p",
          "pool",
          SamplePoolTraits.THIN_POOL,
          "g",
          new SpaceUsage(1000, 700),
          null,
          64,
          1,
          null,
          new TreeSet<>(),
          HealthStatus.ok(),
          Set.of());

  private static OverProvisioningRatio promised() {
    return OverProvisioningRatio.of(
        new Inventory(
            "host",
            NOW,
            List.of(POOL),
            List.of(
                volume("a", Volume.Kind.THIN, 1500, true),
                volume("b", Volume.Kind.THIN, 9000, false),
                volume("c", Volume.Kind.THIN_SNAPSHOT, 1500, true),
                volume("d", Volume.Kind.THICK, 9000, true)),
            List.of(),
            List.of()),
        POOL,
        2000);
  }

  @Test
  void countsProvisionedSizeWithAndWithoutSnapshots() {
    assertThat(promised()).isEqualTo(new OverProvisioningRatio(1500, 3000, 1000, 2000));
    assertThat(promised().ratio()).isEqualTo(1.5);
    assertThat(promised().ratioWithSnapshots()).isEqualTo(3);
    assertThat(promised().ratioOfReachable()).isEqualTo(0.75);
    assertThat(promised().text())
        .isEqualTo(
            "volumes may grow to 1.50 times the pool (3.00 with snapshots, 0.75 times its"
                + " maximum size); above 1, the pool can fill up before its volumes do");
    assertThat(new OverProvisioningRatio(5, 5, 0, 0).ratio()).isZero();
  }

  @Test
  void clusterVolumesAreComparedWithItsCapacityNotItsRawSize() {
    var cluster = POOL.withUsable(new ReplicatedSpace(300, 0, 0, 3));
    var volume = volume("a", Volume.Kind.THIN, 1500, true).withLayout(new RaidLayout(1, 3));
    var inventory =
        new Inventory("host", NOW, List.of(cluster), List.of(volume), List.of(), List.of());

    assertThat(OverProvisioningRatio.of(inventory, cluster, 300).ratio()).isEqualTo(5);
  }

  @Test
  void admitsVolumeWithinLimits() {
    assertThat(promised().admit(2500, 300, 0, 2, 0.2).admitted()).isTrue();
    assertThat(promised().admit(2600, 300, 0, 2, 0.2).reason().text())
        .contains("could grow to 2.05 times", "the limit of 2.00");
    assertThat(promised().admit(1, 199, 0, 2, 0.2).reason().text())
        .contains(
            "the pool has only 199 B free but needs 200 B",
            "20 % of its size, or one day's growth");
    assertThat(promised().admit(1, 300, 301, 2, 0.2).admitted()).isFalse();
  }
}
