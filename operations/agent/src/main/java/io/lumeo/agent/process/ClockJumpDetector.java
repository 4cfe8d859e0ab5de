package io.lumeo.agent.process;

import io.lumeo.common.process.TimeSource;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;

/// Detects jumps of the wall clock by comparing it with a monotonic clock. It remembers the time
/// over restarts: a machine may begin with a wrong one.
///
/// Thread-safe.
public final class ClockJumpDetector {
  private static final System.Logger LOG = System.getLogger(ClockJumpDetector.class.getName());

  /// How long the clock must run steadily before it is trusted again.
  private static final Duration TRUSTED_AFTER = Duration.ofDays(1);

  /// The same if the jump may just be downtime. A machine that boots with a wrong clock has synced
  /// by then, and one that is off every night still gets time to delete.
  private static final Duration TRUSTED_AFTER_START = Duration.ofMinutes(15);

  /// The longest plausible downtime; a longer gap means a wrong clock.
  private static final Duration MAX_DOWNTIME = Duration.ofDays(30);

  /// Less than this is drift, or the correction of it.
  private static final Duration MIN_JUMP = Duration.ofSeconds(5);

  private static final Duration SAVE_INTERVAL = Duration.ofMinutes(5);

  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE clock (
            id INTEGER PRIMARY KEY CHECK (id = 1),
            at INTEGER NOT NULL,
            moved INTEGER NOT NULL,
            doubt INTEGER NOT NULL);
          """);

  private final TimeSource time;
  private final Consumer<SavedState> memory;
  private Instant lastInstant;
  private long lastNanos;
  private long keptNanos;

  /// How far the clock jumped since it was last trusted, and how long it stays untrusted.
  private Duration moved = Duration.ZERO;

  private Duration untrustedFor = Duration.ZERO;

  /// Whether part of the jump may be downtime.
  private boolean isOfPause;

  /// The state kept across restarts.
  private record SavedState(Instant at, Duration recentJump, Duration untrustedFor) {}

  /// Creates a detector without persistent state.
  public ClockJumpDetector(TimeSource time) {
    this(time, _ -> {});
  }

  private ClockJumpDetector(TimeSource time, Consumer<SavedState> memory) {
    this.time = time;
    this.memory = memory;
    this.lastInstant = time.instant();
    this.lastNanos = time.nanos();
    this.keptNanos = lastNanos - SAVE_INTERVAL.toNanos();
  }

  /// Opens a detector that resumes from the stored state.
  ///
  /// @throws StateDatabaseException if a newer program wrote the state file
  public static ClockJumpDetector open(TimeSource time, StateDatabase database)
      throws StateDatabaseException {
    database.migrate("clock", SCRIPTS);
    var detector = new ClockJumpDetector(time, known -> write(database, known));
    database
        .read(handle ->
            handle
                .select("SELECT at, moved, doubt FROM clock")
                .map((row, context) ->
                    new SavedState(
                        Instant.ofEpochMilli(row.getLong("at")),
                        Duration.ofMillis(row.getLong("moved")),
                        Duration.ofMillis(row.getLong("doubt"))))
                .findOne())
        .ifPresent(detector::advance);
    return detector;
  }

  private static void write(StateDatabase database, SavedState known) {
    try {
      database.write(handle ->
          handle.execute(
              "INSERT INTO clock VALUES (1, ?, ?, ?) ON CONFLICT (id) DO UPDATE"
                  + " SET at = excluded.at, moved = excluded.moved, doubt = excluded.doubt",
              known.at().toEpochMilli(),
              known.recentJump().toMillis(),
              known.untrustedFor().toMillis()));
    } catch (RuntimeException full) {
      // Jump detection continues; after a restart the clock is compared with an older saved time.
      LOG.log(System.Logger.Level.WARNING, "cannot save the current time to the state file", full);
    }
  }

  private synchronized void advance(SavedState known) {
    moved = known.recentJump();
    untrustedFor = known.untrustedFor();
    var gap = Duration.between(known.at(), lastInstant);
    if (moved.isZero() || !isPause(gap)) {
      isOfPause = true;
      step(gap);
    }
  }

  private static boolean isPause(Duration gap) {
    return !gap.isNegative() && gap.compareTo(MAX_DOWNTIME) <= 0;
  }

  /// How far the clock jumped within the last day, forwards positive; zero if it did not, or was
  /// set back again.
  public synchronized Duration recentJump() {
    var now = time.instant();
    var nanos = time.nanos();
    var passed = Duration.ofNanos(nanos - lastNanos);
    var step = Duration.between(lastInstant, now).minus(passed);
    lastInstant = now;
    lastNanos = nanos;
    untrustedFor = untrustedFor.compareTo(passed) > 0 ? untrustedFor.minus(passed) : Duration.ZERO;
    if (untrustedFor.isZero()) {
      moved = Duration.ZERO;
      isOfPause = false;
    }
    step(step);
    if (nanos - keptNanos >= SAVE_INTERVAL.toNanos() || !isSteady(step)) {
      keptNanos = nanos;
      memory.accept(new SavedState(now, moved, untrustedFor));
    }
    return isSteady(moved) ? Duration.ZERO : moved;
  }

  private void step(Duration step) {
    if (isSteady(step)) {
      return;
    }
    moved = moved.plus(step);
    untrustedFor = isOfPause && isPause(moved) ? TRUSTED_AFTER_START : TRUSTED_AFTER;
  }

  private static boolean isSteady(Duration step) {
    return step.abs().compareTo(MIN_JUMP) <= 0;
  }
}
