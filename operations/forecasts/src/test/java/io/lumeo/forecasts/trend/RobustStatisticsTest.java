package io.lumeo.forecasts.trend;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class RobustStatisticsTest {
  @Test
  void quantileMatchesSortedReference() {
    var random = new SplittableRandom(1);
    for (int round = 0; round < 1_000; round++) {
      // Few different values in some rounds, so that most repeat.
      var values = random.ints(1 + round % 40, 0, 1 + round % 23).asDoubleStream().toArray();
      var given = values.clone();
      var sorted = Arrays.stream(values).sorted().toArray();
      for (var share : new double[] {0, 0.1, 0.5, 0.9, 1}) {
        var position = share * (sorted.length - 1);
        var lower = sorted[(int) Math.floor(position)];
        var upper = sorted[(int) Math.ceil(position)];
        assertThat(RobustStatistics.quantile(values, share))
            .isEqualTo(lower + (position - Math.floor(position)) * (upper - lower));
      }
      assertThat(values).isEqualTo(given);
    }
  }
}
