package io.lumeo.forecasts;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Compares the interval with the critical values of the sign test.
class MedianIntervalTest {
  @Test
  void moreRoundsLeaveOutTheExtremes() {
    assertThat(ofRanks(MedianInterval.MIN_ROUNDS - 1)).isEmpty();
    assertThat(ofRanks(MedianInterval.MIN_ROUNDS)).contains(new MedianInterval(1, 5));
    assertThat(ofRanks(7)).contains(new MedianInterval(1, 7));
    assertThat(ofRanks(8)).contains(new MedianInterval(2, 7));
    assertThat(ofRanks(20)).contains(new MedianInterval(6, 15));
  }

  @Test
  void aQuotientCoversBothIntervals() {
    assertThat(new MedianInterval(2, 4).dividedBy(new MedianInterval(4, 8)))
        .isEqualTo(new MedianInterval(0.25, 1));
  }

  private static Optional<MedianInterval> ofRanks(int count) {
    return MedianInterval.of(IntStream.range(0, count).mapToDouble(i -> count - i).toArray());
  }
}
