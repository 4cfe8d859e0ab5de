package io.lumeo.forecasts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.lumeo.forecasts.trend.ForecastMethod;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.SeededTest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ForecasterTest {
  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration HOUR = Duration.ofHours(1);

  private static SeriesForecast forecast(
      List<TimeSeriesSample> samples, List<UsageJumpEvent> events) {
    return (SeriesForecast) Forecaster.forecast(samples, events, samples.getLast().at());
  }

  private static SeriesForecast forecast(SyntheticUsagePattern shape, long seed, int days) {
    return forecast(shape.samples(seed, 0, days, DAY), shape.events(days));
  }

  @SeededTest(seeds = 10)
  void aLineIsFullOnItsDay(Random random) {
    var forecast = forecast(SyntheticUsagePattern.LINEAR, random.nextInt(1000), 60);
    assertThat(forecast.method()).isEqualTo(ForecastMethod.THEIL_SEN_LINE);
    assertThat(forecast.growthPerDay()).isCloseTo(2, within(0.05));

    assertThat(forecast.horizon()).isEqualTo(Duration.ofDays(7));
    assertThat(forecast.window()).isEqualTo(Duration.ofDays(60));
    assertThat(forecast.meanAbsoluteError()).isLessThan(1.5);
    assertThat(forecast.confidence(400)).isEqualTo(ForecastConfidence.HIGH);
    var crossing = forecast.reaches(400); // day 100
    assertThat(crossing.likely())
        .isBetween(SyntheticUsagePattern.at(98), SyntheticUsagePattern.at(102));
    assertThat(crossing.early()).isBefore(crossing.likely());
    assertThat(crossing.late()).isAfter(crossing.likely());
    assertThat(crossing.mayOccurWithin(Duration.ofDays(42), SyntheticUsagePattern.at(60))).isTrue();
    assertThat(crossing.mayOccurWithin(Duration.ofDays(20), SyntheticUsagePattern.at(60)))
        .isFalse();
  }

  @Test
  void flatSeriesNeverFills() {
    var forecast = forecast(SyntheticUsagePattern.FLAT, 1, 120);
    assertThat(forecast.growthPerDay()).isCloseTo(0, within(0.05));
    assertThat(forecast.reaches(500).likely()).isNull();
    assertThat(LimitCrossingEstimate.never().isPredicted()).isFalse();
    assertThat(
            LimitCrossingEstimate.never()
                .mayOccurWithin(Duration.ofDays(900), SyntheticUsagePattern.START))
        .isFalse();
  }

  @Test
  void fullSeriesIsFullNow() {
    var forecast = forecast(SyntheticUsagePattern.LINEAR, 1, 60);
    assertThat(forecast.reaches(forecast.current() - 1).early()).isEqualTo(forecast.from());
    assertThat(forecast.reaches(forecast.current() - 1).late()).isEqualTo(forecast.from());
  }

  @Test
  void extrapolatesWeeklyPattern() {
    var forecast = forecast(SyntheticUsagePattern.WEEKLY, 5, 90);
    assertThat(forecast.method()).isEqualTo(ForecastMethod.WEEKLY_PATTERN);
    for (var day = 91; day < 105; day++) {
      assertThat(forecast.at(SyntheticUsagePattern.at(day)).likely())
          .as("day %d", day)
          .isCloseTo(SyntheticUsagePattern.WEEKLY.value(5, day), within(8.0));
    }
  }

  @Test
  void trimsThatKeepHappeningAreGrowthToo() {
    var forecast = forecast(SyntheticUsagePattern.SAWTOOTH, 1, 90);
    assertThat(forecast.adjustments()).isEmpty();
    assertThat(forecast.growthPerDay()).isBetween(0.0, 2.5); // net 1, gross 6
  }

  @SeededTest(seeds = 10)
  void aRestoreThatIsKnownIsNotTakenForGrowth(Random random) {
    var forecast = forecast(SyntheticUsagePattern.STEP, random.nextInt(1000), 90);
    assertThat(forecast.growthPerDay()).isCloseTo(1, within(0.1));
    assertThat(forecast.adjustments()).hasSize(1);
    assertThat(forecast.adjustments().getFirst().step()).isCloseTo(80, within(2.5));
    assertThat(forecast.adjustments().getFirst().event().kind())
        .isEqualTo(UsageJumpEvent.Kind.RESTORE);
    assertThat(forecast.current()).isGreaterThan(360);
  }

  @SeededTest(seeds = 10)
  void detectsUnexplainedJump(Random random) {
    var samples = SyntheticUsagePattern.STEP.samples(random.nextInt(1000), 0, 90, DAY);
    var forecast = forecast(samples, List.of());
    assertThat(forecast.growthPerDay()).isCloseTo(1, within(0.1));
    assertThat(forecast.adjustments())
        .singleElement()
        .satisfies(adjustment -> {
          assertThat(adjustment.event())
              .isEqualTo(
                  new UsageJumpEvent(
                      SyntheticUsagePattern.at(SyntheticUsagePattern.STEP_DAY),
                      UsageJumpEvent.Kind.UNEXPLAINED));
          assertThat(adjustment.step()).isCloseTo(80, within(2.5));
        });
  }

  @Test
  void ruleChangeDiscardsEarlierHistory() {
    var samples = SyntheticUsagePattern.NEW_LOAD.samples(3, 0, 110, DAY);
    var rules =
        List.of(new UsageJumpEvent(SyntheticUsagePattern.at(70), UsageJumpEvent.Kind.NEW_RULES));
    var forecast = forecast(samples, rules);
    assertThat(forecast.window()).isEqualTo(Duration.ofDays(40));
    assertThat(forecast.growthPerDay()).isCloseTo(3, within(0.1));
    assertThat(forecast.adjustments())
        .containsExactly(new TimeSeriesStepAdjustment(rules.getFirst(), 0));
  }

  @Test
  void newRulesOfYesterdayDoNotLeaveNothing() {
    var samples = SyntheticUsagePattern.LINEAR.samples(3, 0, 60, DAY);
    var forecast =
        forecast(
            samples,
            List.of(
                new UsageJumpEvent(SyntheticUsagePattern.at(59), UsageJumpEvent.Kind.NEW_RULES)));
    assertThat(forecast.window()).isEqualTo(Duration.ofDays(60));
  }

  @Test
  void aNewLoadIsFollowedByAMethodThatFollows() {
    var forecast = forecast(SyntheticUsagePattern.NEW_LOAD, 3, 90);
    assertThat(forecast.method()).isEqualTo(ForecastMethod.DAMPED_TREND);
    assertThat(forecast.growthPerDay()).isGreaterThan(2);
  }

  @Test
  void growthDoesNotEndBecauseADampedTrendTires() {
    var forecast = forecast(SyntheticUsagePattern.NEW_LOAD, 3, 110);
    var year = forecast.at(SyntheticUsagePattern.at(110 + 365)).likely();
    assertThat(year - forecast.current()).isGreaterThan(365 * 0.5);
  }

  @Test
  void reportsInsufficientData() {
    var now = SyntheticUsagePattern.at(0.25);
    var outlook =
        Forecaster.forecast(
            SyntheticUsagePattern.LINEAR.samples(1, 0, 0.25, Duration.ofMinutes(5)),
            List.of(),
            now);
    assertThat(outlook)
        .isEqualTo(
            new ForecastResult.InsufficientData(Duration.ofHours(6), 73, Duration.ofHours(12)));
    assertThat(outlook.reaches(1).isPredicted()).isFalse();
    assertThat(outlook.confidence(1)).isEqualTo(ForecastConfidence.INSUFFICIENT_DATA);
    assertThat(ForecastConfidence.INSUFFICIENT_DATA.text()).isEqualTo("insufficient data");
    assertThat(Forecaster.forecast(List.of(), List.of(), now))
        .isEqualTo(new ForecastResult.InsufficientData(Duration.ZERO, 0, Duration.ofHours(12)));
  }

  @Test
  void shortHistoryLowersHorizonAndConfidence() {
    var hours = forecast(SyntheticUsagePattern.LINEAR.samples(1, 0, 2, HOUR), List.of());
    assertThat(hours.horizon()).isEqualTo(Duration.ofHours(12));
    assertThat(hours.confidence(1000)).isEqualTo(ForecastConfidence.LOW);
    var days = forecast(SyntheticUsagePattern.LINEAR.samples(1, 0, 10, HOUR), List.of());
    assertThat(days.horizon()).isEqualTo(Duration.ofHours(60));
    assertThat(days.confidence(1000)).isEqualTo(ForecastConfidence.MEDIUM);
    assertThat(days.growthPerDay()).isCloseTo(2, within(0.5));
    var minutes =
        forecast(
            SyntheticUsagePattern.LINEAR.samples(1, 0, 0.5, Duration.ofMinutes(15)), List.of());
    assertThat(minutes.window()).isEqualTo(Duration.ofHours(12));
  }

  @Test
  void theOrderOfTheSamplesAndAWrongClockDoNotMatter() {
    var samples = new ArrayList<>(SyntheticUsagePattern.LINEAR.samples(9, 0, 60, DAY));
    var expected = forecast(samples, List.of());
    samples.add(new TimeSeriesSample(Instant.parse("2099-01-01T00:00:00Z"), 1e9));
    samples.add(new TimeSeriesSample(samples.get(10).at(), samples.get(10).value()));
    Collections.shuffle(samples, new Random(4));
    var forecast =
        (SeriesForecast) Forecaster.forecast(samples, List.of(), SyntheticUsagePattern.at(60));
    assertThat(forecast.reaches(900)).isEqualTo(expected.reaches(900));
    assertThat(forecast.from()).isEqualTo(SyntheticUsagePattern.at(60));
  }

  @Test
  void aHoleInTheHistoryIsBridged() {
    var samples =
        SyntheticUsagePattern.LINEAR.samples(2, 0, 90, DAY).stream()
            .filter(sample ->
                sample.at().isBefore(SyntheticUsagePattern.at(30))
                    || sample.at().isAfter(SyntheticUsagePattern.at(55)))
            .toList();
    assertThat(forecast(samples, List.of()).growthPerDay()).isCloseTo(2, within(0.1));
  }

  @Test
  void intervalWidensWithDistance() {
    var forecast = forecast(SyntheticUsagePattern.NOISY, 1, 120);
    var week = forecast.at(SyntheticUsagePattern.at(127));
    var year = forecast.at(SyntheticUsagePattern.at(120 + 365));
    assertThat(year.high() - year.low()).isGreaterThan(week.high() - week.low());
    var now = forecast.at(SyntheticUsagePattern.at(120));
    assertThat(now.likely()).isEqualTo(forecast.current());
    assertThat(now.high() - now.low()).isZero();
    assertThat(forecast.at(SyntheticUsagePattern.at(5000)))
        .isEqualTo(forecast.at(SyntheticUsagePattern.at(120 + 731)));
  }

  @Nightly
  @Test
  void aThousandSeriesAreForecastInSeconds() {
    var histories = new ArrayList<List<TimeSeriesSample>>();
    for (var seed = 0; histories.size() < 1000; seed++) {
      for (var shape : SyntheticUsagePattern.values()) {
        histories.add(shape.samples(seed, 0, 180, DAY));
      }
    }
    var start = cpuTime();
    var dated = 0;
    for (var history : histories) {
      dated += forecast(history, List.of()).reaches(1000).isPredicted() ? 1 : 0;
    }
    assertThat(dated).isGreaterThan(500);
    assertThat(cpuTime().minus(start)).isLessThan(Duration.ofSeconds(10));
  }

  /// The CPU time of this process, which is independent of other load.
  private static Duration cpuTime() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
  }
}
