package io.lumeo.cluster.master.term;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.ClusterTime;
import io.lumeo.problem.Problem;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Guards against a wrong date by comparing the leader's wall clock with the *counted time*: the
/// last confirmed date, plus the monotonic time for which the cluster has had a leader since.
///
/// The wall clock changes the counted time only through [#accept], and is used only while it is
/// within [#TOLERANCE] of it. No sequence of clock changes therefore ages anything by more than
/// twice the tolerance. Downtime cannot be told from a step forward, so it is not counted.
///
/// Confined to the event loop.
public final class ClusterClock {
  private static final System.Logger LOG = System.getLogger(ClusterClock.class.getName());
  private static final String KEY = "clock/state";
  private static final Duration TOLERANCE = Duration.ofHours(3);

  /// A wall clock that is ahead by less may be explained by shutdowns.
  private static final Duration MAX_DOWNTIME = Duration.ofDays(7);

  /// A wall clock that is behind by less may be explained by years of drift.
  private static final Duration MAX_DRIFT = Duration.ofHours(12);

  /// A change of leader loses the time since the last save.
  private static final Duration SAVE_INTERVAL = Duration.ofMinutes(1);

  private final LeaderTermContext term;
  private Reading last;
  private long lastNanos;
  private CompletableFuture<Ack> saving = ClusterFutures.done();

  /// Both clocks at one moment.
  private record Reading(Instant wall, Instant counted) {
    static Reading parse(String text) {
      var fields =
          Stream.of(text.split(" ", 3)).mapToLong(HexFormat::fromHexDigitsToLong).toArray();
      return new Reading(Instant.ofEpochSecond(fields[0]), Instant.ofEpochSecond(fields[1]));
    }

    /// Fixed width: a property may not grow while the memory for files is full. The third field is
    /// unused.
    String format() {
      return "%016x %016x %016x".formatted(wall.getEpochSecond(), counted.getEpochSecond(), 0);
    }

    ClusterTime time() {
      return new ClusterTime(wall, isNear(wall, counted, TOLERANCE) ? wall : counted);
    }

    boolean isFarAhead() {
      return wall.isAfter(counted.plus(MAX_DOWNTIME));
    }

    boolean isFarBehind() {
      return wall.isBefore(counted.minus(MAX_DRIFT));
    }

    boolean isPlausible() {
      return !isFarAhead() && !isFarBehind();
    }
  }

  public ClusterClock(LeaderTermContext term) {
    this.term = term;
    var wall = term.loop().now();
    last = saved().orElse(new Reading(wall, wall));
    lastNanos = term.nanos();
  }

  public ClusterTime now() {
    return read().time();
  }

  /// Whether the wall clock is further ahead than ordinary shutdowns explain.
  public boolean isFarAhead() {
    return read().isFarAhead();
  }

  /// Whether the wall clock is further behind than drift explains.
  public boolean isFarBehind() {
    return read().isFarBehind();
  }

  /// The time by which things expire in the background; empty while the date needs confirmation.
  public Optional<Instant> expiryTime() {
    return Optional.of(read()).filter(Reading::isPlausible).map(it -> it.time().earliest());
  }

  /// Returns the time at which to apply a change, such that nothing is deleted early whichever
  /// estimate is right.
  public Instant timeOf(ClusterFileChange change) {
    return switch (change) {
      case ClusterFileChange.Purge _,
          ClusterFileChange.PurgeBypassingGovernance _,
          ClusterFileChange.SetRetention _,
          ClusterFileChange.ExpireVersions _,
          ClusterFileChange.ExpireObject _,
          ClusterFileChange.AbortUpload _ ->
          now().earliest();
      default -> now().latest();
    };
  }

  /// Records the time, and revokes the join tokens if the clock was set back, which would extend
  /// them. Called periodically, and before a token is created or redeemed.
  public ClusterTime refresh() {
    var before = last.time();
    long nanos = term.nanos();
    last = readAt(nanos);
    lastNanos = nanos;
    var time = last.time();
    if (before.isTrusted() && !time.isTrusted()) {
      problem().ifPresent(it -> LOG.log(Level.WARNING, it.message()));
    }
    if (time.wall().plus(TOLERANCE).isBefore(before.wall())
        || (time.isSetBack() && !before.isSetBack())) {
      term.runInBackground(term.commit(new ClusterMetadataCommand.RevokeTokens()));
    }
    if (saving.isDone() && saved().filter(this::isRecent).isEmpty()) {
      saving = save();
      term.runInBackground(saving);
    }
    return time;
  }

  /// Counts from the time that an administrator confirmed, if the wall clock still agrees with it.
  public CompletableFuture<Ack> accept(Instant confirmed) {
    var wall = refresh().wall();
    if (!isNear(wall, confirmed, TOLERANCE)) {
      return ClusterException.failure(
          ClusterException.Code.REFUSED,
          "the leader's clock now shows %s instead of %s; compare the clocks of the masters"
              .formatted(wall, confirmed));
    }
    last = new Reading(wall, confirmed);
    saving = ClusterFutures.recover(saving, _ -> ClusterFutures.done()).thenCompose(_ -> save());
    return saving;
  }

  public Optional<Problem> problem() {
    var reading = read();
    var time = reading.time();
    return time.isTrusted()
        ? Optional.empty()
        : Optional.of(
            ClusterProblemFactory.clockJumped(
                term.log().status().self(), time, reading.isPlausible()));
  }

  private Reading read() {
    return readAt(term.nanos());
  }

  private Reading readAt(long nanos) {
    return new Reading(term.loop().now(), last.counted().plusNanos(nanos - lastNanos));
  }

  private boolean isRecent(Reading saved) {
    return isNear(saved.wall(), last.wall(), SAVE_INTERVAL)
        && isNear(saved.counted(), last.counted(), SAVE_INTERVAL);
  }

  private Optional<Reading> saved() {
    return term.state().files().property(KEY).map(Reading::parse);
  }

  private CompletableFuture<Ack> save() {
    return term.setProperty(KEY, last.format());
  }

  private static boolean isNear(Instant one, Instant other, Duration limit) {
    return Duration.between(one, other).abs().compareTo(limit) < 0;
  }
}
