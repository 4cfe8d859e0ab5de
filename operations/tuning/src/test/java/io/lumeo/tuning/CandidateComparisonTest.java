package io.lumeo.tuning;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.forecasts.MedianInterval;
import io.lumeo.testing.SeededTest;
import io.lumeo.tuning.CandidateComparison.Candidate;
import java.util.List;
import java.util.Random;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests when simulated rounds support a recommendation.
class CandidateComparisonTest {
  private static final int TRIALS = 1000;

  @Test
  void fourRoundsSupportNothing() {
    assertThat(verdict(candidate("simple", 1, 1, 1, 1), candidate("complex", 9, 9, 9, 9)))
        .isEqualTo(
            new InconclusiveComparison(
                "use", List.of("too few rounds to tell a difference from noise; run at least 5")));
  }

  @Test
  void overlappingRoundsSupportNeitherCandidate() {
    var steady = candidate("steady", 99, 100, 100, 100, 101);
    for (var noisy :
        List.of(
            candidate("noisy", 80, 250, 270, 300, 400), candidate("noisy", 20, 30, 40, 50, 200))) {
      assertThat(verdict(steady, noisy)).isInstanceOf(InconclusiveComparison.class);
      assertThat(verdict(noisy, steady)).isInstanceOf(InconclusiveComparison.class);
    }
  }

  @SeededTest
  void noiseRarelyRecommendsAnEquallyFastComplexCandidate(Random random) {
    assertThat(timesChosen("complex", random, 1, 0.5)).isLessThan(TRIALS / 40);
  }

  @SeededTest
  void steadyRoundsShowBothDifferenceAndEquality(Random random) {
    assertThat(timesChosen("complex", random, 1.5, 0.03)).isEqualTo(TRIALS);
    assertThat(timesChosen("simple", random, 1, 0.003)).isEqualTo(TRIALS);
  }

  /// @param noise the standard deviation of a round's logarithm
  private static long timesChosen(String name, Random random, double speedup, double noise) {
    return IntStream.range(0, TRIALS)
        .mapToObj(_ ->
            verdict(
                candidate("simple", rounds(random, 1, noise)),
                candidate("complex", rounds(random, speedup, noise))))
        .filter(verdict -> verdict instanceof TuningRecommendation it && it.choice().equals(name))
        .count();
  }

  private static double[] rounds(Random random, double rate, double noise) {
    return DoubleStream.generate(() -> rate * Math.exp(noise * random.nextGaussian()))
        .limit(5)
        .toArray();
  }

  private static Candidate candidate(String name, double... rounds) {
    return new Candidate(name, TuningBenchmarkRun.median(rounds), MedianInterval.of(rounds));
  }

  private static TuningVerdict verdict(Candidate... candidates) {
    return new CandidateComparison(List.of(candidates), 0.95)
        .verdict("use", List.of(), _ -> List.of());
  }
}
