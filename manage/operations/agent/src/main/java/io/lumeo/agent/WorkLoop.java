package io.lumeo.agent;

import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BooleanSupplier;

/// Does one kind of work for one host again and again, each time when it is due, until the agent
/// stops. Whatever goes wrong in a round is told and the next comes all the same: a loop that ended
/// in silence would be a host that nobody looks after.
final class WorkLoop implements Runnable {
  /// How long it rests after a round that failed.
  private static final Duration AFTER_FAILURE = Duration.ofMinutes(1);

  /// It never waits for longer: the clock may be set, and new volumes may come.
  private static final Duration LONGEST_WAIT = Duration.ofMinutes(5);

  private final TimeSource time;
  private final TimeSource.Bell bell;
  private final Round round;
  private final BooleanSupplier stopping;
  private final Listener listener;
  private final Heartbeat pulse;

  /// Hears how a round ended.
  interface Listener {
    void failed(Throwable problem);

    void succeeded();
  }

  /// Does what is due.
  @FunctionalInterface
  interface Round {
    /// Does it, and returns when there is something to do again.
    Instant perform() throws StorageFailure, IOException, InterruptedException;
  }

  /// @param patience how long a round may take beside the commands that it waits for
  WorkLoop(
      TimeSource time,
      Round round,
      BooleanSupplier stopping,
      Listener listener,
      Duration patience) {
    this.time = time;
    this.bell = time.newBell();
    this.round = round;
    this.stopping = stopping;
    this.listener = listener;
    this.pulse = new Heartbeat(time, patience);
  }

  /// Ends the wait that is under way.
  void ring() {
    bell.ring();
  }

  /// Whether it goes on: it has given a sign of life lately.
  boolean isWell() {
    return pulse.isWell();
  }

  /// Whether it waits for a command, which has a deadline of its own.
  boolean isRunningCommand() {
    return pulse.isRunningCommand();
  }

  @Override
  public void run() {
    pulse.during(this::goOn);
  }

  private void goOn() {
    try {
      while (!stopping.getAsBoolean()) {
        pulse.beat();
        var next = perform();
        pulse.beat();
        if (!stopping.getAsBoolean()) {
          bell.await(atMost(Duration.between(time.instant(), next)));
        }
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private static Duration atMost(Duration wait) {
    return wait.compareTo(LONGEST_WAIT) > 0 ? LONGEST_WAIT : wait;
  }

  private Instant perform() throws InterruptedException {
    try {
      var next = atLatest(round.perform());
      listener.succeeded();
      return next;
    } catch (InterruptedException stopped) {
      throw stopped;
    } catch (Throwable e) {
      // Errors too: too little memory for one round may do for the next.
      listener.failed(e);
      return time.instant().plus(AFTER_FAILURE);
    }
  }

  /// A round that has nothing to wait for says so by a time that no duration reaches.
  private Instant atLatest(Instant next) {
    var latest = time.instant().plus(LONGEST_WAIT);
    return next.isAfter(latest) ? latest : next;
  }
}
