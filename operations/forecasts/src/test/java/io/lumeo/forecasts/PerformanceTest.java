package io.lumeo.forecasts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PerformanceTest {
  private static final String STAT =
      "  4526  12 361026 1510  9120 3011 1200456 8800  3 7040 10400  0 0 0 0 20 90\n";
  private static final Instant NOW = Instant.parse("2026-03-02T09:30:00Z"); // a Monday

  @Test
  void theKernelsCountersAreReadOfEveryAge() {
    var expected = new DiskCounters(4526, 361026, 1510, 9120, 1200456, 8800, 3, 7040, 10400);

    assertThat(
            DiskCounters.parseDiskstats(
                    "8 0 sda 4526 12 361026 1510 9120 3011 1200456 8800 3 7040 10400")
                .counters())
        .isEqualTo(expected);
    assertThat(DiskCounters.parseDiskstats(" 253       3 dm-3 " + STAT))
        .isEqualTo(new DiskCounters.DeviceEntry("253:3", "dm-3", expected));
  }

  @Test
  void rejectsInvalidCounters() {
    for (var text : List.of("", "1 2 3", "a b c d e f g h i j k", "1 2 3 4 5 6 7 8 9 10")) {
      assertThatThrownBy(() -> DiskCounters.parseDiskstats("8 0 sda " + text))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("invalid diskstats line");
    }
    assertThatThrownBy(() -> DiskCounters.parseDiskstats("8 0 sda 1 2 3 4"))
        .isInstanceOf(IllegalArgumentException.class);
  }

  /// 100 at night, 1,000 on working days from nine to five, each ± 5 %.
  private static List<TimeSeriesSample> weeks(int weeks) {
    var samples = new ArrayList<TimeSeriesSample>();
    var start = NOW.minus(Duration.ofDays(7L * weeks));
    for (var i = 0; i < weeks * 7 * 96; i++) {
      var at = start.plus(Duration.ofMinutes(15L * i));
      var local = at.atZone(ZoneOffset.UTC);
      var works = local.getDayOfWeek().getValue() <= 5 && local.getHour() / 8 == 1;
      samples.add(new TimeSeriesSample(at, (works ? 1000 : 100) * (1 + (i % 5 - 2) * 0.025)));
    }
    return samples;
  }

  @Test
  void baselineDependsOnHourOfWeek() {
    var baseline = WeeklyBaseline.learn(weeks(4), ZoneOffset.UTC);
    var monday = baseline.at(NOW);
    assertThat(monday).isNotNull();
    assertThat(monday.median()).isCloseTo(1000, within(30.0));
    assertThat(monday.deviation()).isBetween(10.0, 100.0);
    assertThat(monday.samples()).isEqualTo(16);
    assertThat(baseline.at(NOW.minus(Duration.ofDays(1))).median()).isCloseTo(100, within(5.0));
    var elsewhere = WeeklyBaseline.learn(weeks(4), ZoneId.of("Asia/Tokyo")).at(NOW);
    assertThat(elsewhere.median()).as("the same moment").isCloseTo(1000, within(30.0));
  }

  @Test
  void baselineNeedsTwoWeeks() {
    assertThat(WeeklyBaseline.learn(weeks(1), ZoneOffset.UTC).at(NOW)).isNull();
    assertThat(WeeklyBaseline.learn(List.of(), ZoneOffset.UTC).at(NOW)).isNull();
  }

  @Test
  void sparseHourFallsBack() {
    var daily = new ArrayList<TimeSeriesSample>();
    for (var day = 0; day < 28; day++) {
      daily.add(new TimeSeriesSample(NOW.minus(Duration.ofDays(day)), day % 2 == 0 ? 10 : 12));
      daily.add(
          new TimeSeriesSample(NOW.minus(Duration.ofDays(day)).plus(Duration.ofHours(5)), 99));
    }
    var baseline = WeeklyBaseline.learn(daily, ZoneOffset.UTC);
    assertThat(baseline.at(NOW)).isEqualTo(new WeeklyBaseline.Expectation(11, 1.4826, 28));
    assertThat(baseline.at(NOW.plus(Duration.ofHours(2))).samples()).isEqualTo(56);
  }

  private static DiskLoadSample load(
      int minutesAgo, double iops, double queue, @Nullable Double latency) {
    return new DiskLoadSample(
        NOW.minus(Duration.ofMinutes(minutesAgo)), new DiskRates(iops, 0, 0, 0, latency, queue));
  }

  private static List<DiskLoadSample> loads(double iops, double queue, @Nullable Double latency) {
    var loads = new ArrayList<DiskLoadSample>();
    for (var minute = 12; minute >= 0; minute--) {
      loads.add(load(minute, iops, queue, latency));
    }
    return loads;
  }

  @Test
  void iopsDropRequiresDemand() {
    var rule = SlowDeviceRule.IopsDrop.defaults();
    var usual = new WeeklyBaseline.Expectation(1000, 50, 16);
    assertThat(rule.evaluate(loads(400, 8, 0.02), usual, NOW))
        .isEqualTo(
            new SlowDeviceRule.Verdict(
                true,
                "400 IOPS over 10 minutes at queue depth 8.0; the baseline for this hour is 1000"));
    assertThat(rule.evaluate(loads(400, 0.2, 0.0005), usual, NOW).violated()).as("idle").isFalse();
    assertThat(rule.evaluate(loads(600, 8, 0.01), usual, NOW).violated()).as("enough").isFalse();
    assertThat(rule.evaluate(loads(400, 8, 0.02), null, NOW).violated()).as("unknown").isFalse();
    assertThat(rule.evaluate(List.of(load(1, 400, 8, 0.02)), usual, NOW).violated()).isFalse();
    var erratic = new WeeklyBaseline.Expectation(1000, 300, 16);
    assertThat(rule.evaluate(loads(400, 8, 0.02), erratic, NOW).violated()).as("noise").isFalse();
  }

  @Test
  void latencyIsAFaultWhenItStaysOverTheLimit() {
    var rule = SlowDeviceRule.HighLatency.defaults();
    assertThat(rule.evaluate(loads(50, 8, 0.15), null, NOW))
        .isEqualTo(
            new SlowDeviceRule.Verdict(
                true, "latency was at least 150 ms for 5 minutes; the limit is 100 ms"));
    assertThat(rule.evaluate(loads(50, 8, 0.1), null, NOW).violated()).isFalse();
    assertThat(rule.evaluate(loads(0, 0, null), null, NOW).violated()).isFalse();
    var once = loads(50, 8, 0.15);
    once.set(10, load(2, 50, 8, 0.01));
    assertThat(rule.evaluate(once, null, NOW).violated()).as("fell in between").isFalse();
    assertThat(rule.evaluate(loads(50, 8, 0.15).subList(9, 13), null, NOW).violated())
        .as("not for that long yet")
        .isFalse();
  }
}
