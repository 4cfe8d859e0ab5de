package io.lumeo.storage.naming;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TimelineTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");
  private static final Instant AHEAD = NOW.plus(Duration.ofDays(365));

  @Test
  void theSequenceDecidesWhicheverWayTheClockWasWrong() throws Exception {
    assertThat(inOrder(AHEAD, NOW).newestBefore(Instant.MAX, NOW, Instant::toString)).contains(NOW);
    assertThat(inOrder(NOW).followedBy(inOrder(Instant.EPOCH)).misdatedNewest())
        .contains(Instant.EPOCH);
    assertThat(inOrder(Instant.EPOCH, NOW).misdatedNewest()).isEmpty();
  }

  @Test
  void withoutASequenceADateInTheFutureSelectsNothing() {
    var timeline = Timeline.of(List.of(AHEAD, NOW), _ -> Optional.empty(), date -> date);

    assertThatThrownBy(() -> timeline.newestBefore(Instant.MAX, NOW, Instant::toString))
        .hasMessageContaining("in the future");
    assertThat(timeline.newestPlausible(NOW)).contains(NOW);
  }

  private static Timeline<Instant> inOrder(Instant... dates) {
    return Timeline.of(
        List.of(dates), date -> Optional.of((long) List.of(dates).indexOf(date)), date -> date);
  }
}
