package io.lumeo.cluster.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FollowerCatchUpTrackerTest {
  private static final class FakeFollower implements FollowerCatchUpTracker.Follower {
    long missingEntries = 11;
    Duration silence = Duration.ZERO;

    @Override
    public boolean isBehind(long entries) {
      return missingEntries > entries;
    }

    @Override
    public Duration silence() {
      return silence;
    }
  }

  private final AtomicLong nanos = new AtomicLong();

  private final FollowerCatchUpTracker tracker = new FollowerCatchUpTracker(10, nanos::get);
  private final FakeFollower follower = new FakeFollower();

  @BeforeEach
  void startTransfer() {
    tracker.onSendingCheckpoint(follower);
    assertThat(tracker.isAnyCatchingUp()).isTrue();
  }

  @Test
  void followerIsForgottenOnceTheRetainedEntriesSuffice() {
    follower.missingEntries = 10;
    assertThat(tracker.isAnyCatchingUp()).isFalse();
    follower.missingEntries = 11;
    assertThat(tracker.isAnyCatchingUp()).isFalse();
  }

  @Test
  void silentFollowerDoesNotHoldTheLog() {
    follower.silence = FollowerCatchUpTracker.SILENCE_TIMEOUT;
    assertThat(tracker.isAnyCatchingUp()).isFalse();
  }

  @Test
  void eachFollowerHasOneTimeout() {
    nanos.set(FollowerCatchUpTracker.CATCH_UP_TIMEOUT.toNanos());
    tracker.onSendingCheckpoint(follower);
    assertThat(tracker.isAnyCatchingUp()).isFalse();
    tracker.onSendingCheckpoint(new FakeFollower());
    assertThat(tracker.isAnyCatchingUp()).isTrue();
  }
}
