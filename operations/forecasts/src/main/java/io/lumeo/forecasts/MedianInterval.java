package io.lumeo.forecasts;

import java.util.Arrays;
import java.util.Optional;

/// A 90 % confidence interval for the median of a benchmark's rounds.
///
/// It is the interval of the sign test, which assumes independent rounds but no distribution
/// (Conover, *Practical Nonparametric Statistics*, 3.2). With five to seven rounds, it reaches from
/// the slowest round to the fastest. With more, it leaves out the extremes.
public record MedianInterval(double low, double high) {
  /// Fewer rounds cannot reach the confidence level.
  public static final int MIN_ROUNDS = 5;

  /// The accepted probability that the median lies beyond one end.
  private static final double TAIL_PROBABILITY = 0.05;

  /// Returns the interval, or nothing for fewer than [#MIN_ROUNDS] values.
  public static Optional<MedianInterval> of(double... rounds) {
    var sorted = rounds.clone();
    Arrays.sort(sorted);
    int count = sorted.length;
    // The number of rounds below the median is binomial. Logarithms avoid an underflow.
    double logProbability = count * Math.log(0.5);
    double tail = Math.exp(logProbability);
    int rank = 0;
    while (tail <= TAIL_PROBABILITY) {
      rank++;
      logProbability += Math.log((count - rank + 1.0) / rank);
      tail += Math.exp(logProbability);
    }
    return rank == 0
        ? Optional.empty()
        : Optional.of(new MedianInterval(sorted[rank - 1], sorted[count - rank]));
  }

  /// Returns the range of the quotient of any value in this interval and any in the other, whose
  /// values must be positive.
  public MedianInterval dividedBy(MedianInterval other) {
    return new MedianInterval(low / other.high, high / other.low);
  }
}
