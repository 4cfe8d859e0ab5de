package io.lumeo.agent;

import io.lumeo.common.process.ThreadLivenessTracker;
import io.lumeo.common.process.TimeSource;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Runs one kind of work for one host whenever it is due, until the agent stops. A failed round is
/// reported and the loop continues, or the host would silently go unmanaged.
final class HostJobLoop implements Runnable {
  /// The pause after a failed round.
  private static final Duration RETRY_DELAY = Duration.ofMinutes(1);

  /// The longest wait, since the clock may be set and new volumes may appear.
  private static final Duration MAX_WAIT = Duration.ofMinutes(5);

  /// A round looks at all volumes. After it, changes start no other for this multiple of its
  /// duration, so that a series of changes does not cause a round for each.
  private static final int REST_FACTOR = 20;

  private static final Duration MAX_REST = Duration.ofSeconds(5);

  private final AtomicBoolean isUrgent = new AtomicBoolean();
  private final TimeSource time;
  private final TimeSource.Wakeup wakeup;
  private final Round round;
  private final BooleanSupplier stopping;
  private final Listener listener;
  private final ThreadLivenessTracker heartbeat;
  private volatile @Nullable Throwable failure;

  /// Notified of how a round ended.
  interface Listener {
    void failed(Throwable problem);

    void succeeded();
  }

  /// Does what is due.
  @FunctionalInterface
  interface Round {
    /// Runs the round and returns when the next is due.
    Instant perform() throws IOException, InterruptedException;
  }

  /// @param timeout how long a round may take beside the commands that it waits for
  HostJobLoop(
      TimeSource time, Round round, BooleanSupplier stopping, Listener listener, Duration timeout) {
    this.time = time;
    this.wakeup = time.newWakeup();
    this.round = round;
    this.stopping = stopping;
    this.listener = listener;
    this.heartbeat = new ThreadLivenessTracker(time, timeout);
  }

  /// Ends the wait that is under way.
  void wake() {
    isUrgent.set(true);
    wakeup.wake();
  }

  /// Ends the wait that is under way, as soon as the loop has rested from its last round.
  void wakeWhenRested() {
    wakeup.wake();
  }

  /// Why the last round failed.
  Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  /// Whether the loop has a recent heartbeat.
  boolean isAlive() {
    return heartbeat.isAlive();
  }

  /// Whether it waits for a command, which has a deadline of its own.
  boolean isRunningCommand() {
    return heartbeat.isRunningCommand();
  }

  @Override
  public void run() {
    heartbeat.during(this::loop);
  }

  private void loop() {
    try {
      while (!stopping.getAsBoolean()) {
        heartbeat.beat();
        long beganNanos = time.nanos();
        var next = perform();
        heartbeat.beat();
        if (!stopping.getAsBoolean()) {
          await(atLatest(next), time.nanos() - beganNanos);
        }
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private void await(Instant next, long roundNanos) throws InterruptedException {
    var untilDue = Duration.between(time.instant(), next);
    var rest =
        Collections.min(
            List.of(Duration.ofNanos(roundNanos).multipliedBy(REST_FACTOR), MAX_REST, untilDue));
    long beganNanos = time.nanos();
    wakeup.await(untilDue);
    while (!isUrgent.getAndSet(false)) {
      var left = rest.minusNanos(time.nanos() - beganNanos);
      if (!left.isPositive()) {
        return;
      }
      wakeup.await(left);
    }
  }

  private Instant perform() throws InterruptedException {
    try {
      var next = round.perform();
      listener.succeeded();
      failure = null;
      return next;
    } catch (InterruptedException stopped) {
      throw stopped;
    } catch (Throwable e) {
      // Errors too: the next round may have enough memory.
      failure = e;
      listener.failed(e);
      return time.instant().plus(RETRY_DELAY);
    }
  }

  /// An idle round returns a time too distant for a duration.
  private Instant atLatest(Instant next) {
    var latest = time.instant().plus(MAX_WAIT);
    return next.isAfter(latest) ? latest : next;
  }
}
