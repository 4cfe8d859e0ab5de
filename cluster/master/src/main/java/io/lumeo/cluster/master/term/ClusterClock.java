package io.lumeo.cluster.master.term;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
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

/// Guards against a wrong date by comparing the leader's wall clock with the time that the cluster
/// has run. The last trusted time is replicated, so a jump is detected even if all nodes restart
/// with the same wrong date.
///
/// Confined to the event loop.
public final class ClusterClock {
  private static final System.Logger LOG = System.getLogger(ClusterClock.class.getName());
  private static final String KEY = "clock/state";

  /// A smaller jump is followed at once. Snapshot policies have the same default.
  private static final Duration TOLERANCE = Duration.ofHours(6);

  /// A forward jump up to this size is accepted as downtime after [#TRUSTED_AFTER].
  private static final Duration MAX_DOWNTIME = Duration.ofDays(7);

  private static final Duration TRUSTED_AFTER = Duration.ofDays(1);
  private static final Duration SAVE_INTERVAL = Duration.ofMinutes(10);

  private final LeaderTermContext term;
  private Reading last;
  private long lastNanos;
  private CompletableFuture<Ack> saving = ClusterFutures.done();

  /// The state of the clock.
  ///
  /// @param waited how long the cluster has run with a jump that may be downtime
  private record Reading(ClusterTime time, Duration waited) {
    static Reading trusted(Instant wall) {
      return new Reading(new ClusterTime(wall, wall), Duration.ZERO);
    }

    static Reading parse(String text) {
      var fields =
          Stream.of(text.split(" ", 3)).mapToLong(HexFormat::fromHexDigitsToLong).toArray();
      return new Reading(
          new ClusterTime(Instant.ofEpochSecond(fields[0]), Instant.ofEpochSecond(fields[1])),
          Duration.ofSeconds(fields[2]));
    }

    /// Fixed width: a property may not grow while the memory for files is full.
    String format() {
      return "%016x %016x %016x"
          .formatted(
              time.wall().getEpochSecond(), time.expected().getEpochSecond(), waited.toSeconds());
    }
  }

  public ClusterClock(LeaderTermContext term) {
    this.term = term;
    last = saved().orElseGet(() -> Reading.trusted(term.loop().now()));
    lastNanos = term.nanos();
  }

  public ClusterTime now() {
    return read().time();
  }

  /// Whether the wall clock is further ahead than an ordinary shutdown explains.
  public boolean isFarAhead() {
    var time = now();
    return !time.isSetBack() && !mayBeDowntime(time);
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
    last = read();
    lastNanos = term.nanos();
    var time = last.time();
    if (before.isTrusted() && !time.isTrusted()) {
      problem().ifPresent(it -> LOG.log(Level.WARNING, it.message()));
    }
    if (time.wall().plus(TOLERANCE).isBefore(before.wall())) {
      term.runInBackground(term.commit(new ClusterMetadataCommand.RevokeTokens()));
    }
    if (saving.isDone()
        && saved().filter(it -> isNear(it.time().wall(), time.wall(), SAVE_INTERVAL)).isEmpty()) {
      saving = save();
      term.runInBackground(saving);
    }
    return time;
  }

  /// Trusts the wall clock, unless it is not the one that the administrator saw.
  public CompletableFuture<Ack> accept(Instant confirmed) {
    var wall = refresh().wall();
    if (!isNear(wall, confirmed, TOLERANCE)) {
      return ClusterException.failure(
          ClusterException.Code.REFUSED,
          "the leader's clock now shows %s instead of %s; compare the clocks of the masters"
              .formatted(wall, confirmed));
    }
    last = Reading.trusted(wall);
    saving = ClusterFutures.recover(saving, _ -> ClusterFutures.done()).thenCompose(_ -> save());
    return saving;
  }

  public Optional<Problem> problem() {
    var time = now();
    return time.isTrusted()
        ? Optional.empty()
        : Optional.of(
            ClusterProblemFactory.clockJumped(
                term.log().status().self(), time, mayBeDowntime(time)));
  }

  private Reading read() {
    var passed = Duration.ofNanos(term.nanos() - lastNanos);
    var time = new ClusterTime(term.loop().now(), last.time().expected().plus(passed));
    var waited = mayBeDowntime(time) ? last.waited().plus(passed) : Duration.ZERO;
    return isNear(time.wall(), time.expected(), TOLERANCE) || waited.compareTo(TRUSTED_AFTER) >= 0
        ? Reading.trusted(time.wall())
        : new Reading(time, waited);
  }

  private Optional<Reading> saved() {
    return term.state().files().property(KEY).map(Reading::parse);
  }

  private CompletableFuture<Ack> save() {
    return term.setProperty(KEY, last.format());
  }

  private static boolean mayBeDowntime(ClusterTime time) {
    return !time.isSetBack() && isNear(time.wall(), time.expected(), MAX_DOWNTIME);
  }

  private static boolean isNear(Instant one, Instant other, Duration limit) {
    return Duration.between(one, other).abs().compareTo(limit) < 0;
  }
}
