package io.lumeo.forecasts.trend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.lumeo.forecasts.SyntheticUsagePattern;
import io.lumeo.forecasts.TimeSeriesSample;
import io.lumeo.testing.SeededTest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ModelsTest {

  private static double[] line(int count, double start, double slope) {
    var values = new double[count];
    Arrays.setAll(values, i -> start + slope * i);
    return values;
  }

  @Test
  void everyMethodExtrapolatesLine() {
    var values = line(60, 100, 3);
    for (var method : ForecastMethod.values()) {
      assertThat(TrendModel.of(method, values).at(7)).as("%s", method).isCloseTo(298, within(4.0));
    }
    assertThat(TheilSenLine.fit(values)).isEqualTo(new TheilSenLine(277, 3));
  }

  @SeededTest(seeds = 20)
  void aQuarterOfThePointsMayBeAnywhere(Random random) {
    var values = line(80, 100, 3);
    for (var i = 0; i < values.length / 4; i++) {
      values[random.nextInt(values.length)] += random.nextDouble(10_000);
    }
    assertThat(TheilSenLine.fit(values).slope()).isCloseTo(3, within(3.0));
    var outlier = line(30, 0, 1);
    outlier[29] = 1e12;
    assertThat(TheilSenLine.fit(outlier).slope()).isCloseTo(1, within(0.1));
  }

  @Test
  void aLongSeriesIsThinnedAndGivesTheSameLine() {
    assertThat(TheilSenLine.fit(line(5000, 7, 0.25)).slope()).isCloseTo(0.25, within(1e-9));
  }

  @Test
  void aDampedTrendFlattens() {
    var trend = new DampedTrend(100, 10, 0.9);
    assertThat(trend.at(1)).isCloseTo(109, within(1e-9));
    assertThat(trend.at(1000)).isCloseTo(190, within(1e-6));
  }

  @Test
  void aWeeklyPatternRepeats() {
    var values = new double[70];
    Arrays.setAll(values, i -> 100 + (i % 7 == 2 ? 50 : 0));
    var fit = HoltWintersModel.fit(values);
    for (var step = 1; step <= 21; step++) {
      assertThat(fit.at(step))
          .as("step %d", step)
          .isCloseTo((70 + step - 1) % 7 == 2 ? 150 : 100, within(1.0));
    }
  }

  @Test
  void quantilesLieBetweenValuesInProportion() {
    var values = new double[] {4, 1, 3, 2};
    assertThat(RobustStatistics.median(values)).isEqualTo(2.5);
    assertThat(RobustStatistics.quantile(values, 0)).isEqualTo(1);
    assertThat(RobustStatistics.quantile(values, 1)).isEqualTo(4);
    assertThat(RobustStatistics.quantile(values, 0.9)).isCloseTo(3.7, within(1e-9));
    assertThat(values).containsExactly(4, 1, 3, 2);
    assertThat(RobustStatistics.deviation(new double[] {1, 2, 3, 4, 100}))
        .isCloseTo(1.4826, within(1e-9));
    assertThatThrownBy(() -> RobustStatistics.median(new double[0]))
        .hasMessage("cannot compute a quantile of no values");
  }

  @Test
  void theSpreadOfNoiseIsThatOfTheNoise() {
    var random = new Random(5);
    var values = new double[300];
    Arrays.setAll(values, i -> 1000 + random.nextGaussian() * 10);
    var samples = new ArrayList<TimeSeriesSample>();
    for (var i = 0; i < values.length; i++) {
      samples.add(new TimeSeriesSample(SyntheticUsagePattern.at(i), values[i]));
    }
    var test = ForecastBacktest.best(ResampledSeries.of(samples), 7);
    assertThat(test.method()).isEqualTo(ForecastMethod.THEIL_SEN_LINE);
    assertThat(test.origins()).isEqualTo(16);
    assertThat(test.spread()).isBetween(8.0, 22.0); // 1.28 σ, and the line is not known exactly
    assertThat(test.meanAbsoluteError()).isBetween(5.0, 12.0);
    assertThat(test.spreadGrowth()).isBetween(0.5, 0.7);
  }
}
