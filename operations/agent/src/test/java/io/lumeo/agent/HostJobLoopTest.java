package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.process.TimeSource;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// Runs a loop that is woken every 100 ms of simulated time.
class HostJobLoopTest implements TimeSource, TimeSource.Wakeup, HostJobLoop.Listener {
  private static final Duration STEP = Duration.ofMillis(100);

  private Duration elapsed = Duration.ZERO;
  private Runnable duringWait = () -> {};

  @Test
  void aSeriesOfChangesDoesNotCauseARoundForEach() {
    assertThat(startsInMillis(STEP, HostJobLoop::wakeWhenRested)).containsExactly(0L, 2100L, 4200L);
  }

  @Test
  void aLongRoundIsFollowedByAtMostFiveSecondsOfRest() {
    assertThat(startsInMillis(Duration.ofMinutes(1), HostJobLoop::wakeWhenRested))
        .containsExactly(0L, 65_000L, 130_000L);
  }

  @Test
  void anUrgentWakeupEndsTheRest() {
    assertThat(startsInMillis(STEP, HostJobLoop::wake)).containsExactly(0L, 200L, 400L);
  }

  private List<Long> startsInMillis(Duration roundTime, Consumer<HostJobLoop> wake) {
    var starts = new ArrayList<Long>();
    HostJobLoop.Round round =
        () -> {
          starts.add(elapsed.toMillis());
          elapsed = elapsed.plus(roundTime);
          return Instant.MAX;
        };
    var loop = new HostJobLoop(this, round, () -> starts.size() == 3, this, Duration.ofHours(1));
    duringWait = () -> wake.accept(loop);
    loop.run();
    return starts;
  }

  @Override
  public Instant instant() {
    return Instant.EPOCH.plus(elapsed);
  }

  @Override
  public long nanos() {
    return elapsed.toNanos();
  }

  @Override
  public Wakeup newWakeup() {
    return this;
  }

  @Override
  public void await(Duration atMost) {
    elapsed = elapsed.plus(STEP);
    duringWait.run();
  }

  @Override
  public void wake() {}

  @Override
  public void failed(Throwable problem) {
    throw new AssertionError(problem);
  }

  @Override
  public void succeeded() {}
}
