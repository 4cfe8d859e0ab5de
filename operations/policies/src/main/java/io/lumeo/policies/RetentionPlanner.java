package io.lumeo.policies;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.policies.RetentionPlan.Verdict;
import io.lumeo.problem.Message;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides which snapshots are kept. Run, dry run, explanation and report all use [#plan], so they
/// cannot disagree.
///
/// Only buckets that have a snapshot count: the last seven days *that have one*. A machine that was
/// off for half a year still has its seven.
public final class RetentionPlanner {
  private RetentionPlanner() {}

  /// Applies a policy's retention rules to each volume separately.
  ///
  /// @param snapshots all snapshots; those of other owners are kept, with a reason
  /// @param clockJump the recent jump of the wall clock against a monotonic clock, in either
  ///   direction; zero if none
  public static RetentionPlan plan(
      Collection<RetentionCandidate> snapshots,
      RetentionPolicy policy,
      Instant now,
      Duration clockJump) {
    return plan(snapshots, policy, now, clockJump, Set.of(), Map.of());
  }

  /// Applies the rules, including [the one for deleted volumes][RetentionPolicy#deletedVolumes].
  ///
  /// @param deleted the uuids of the volumes that no longer exist
  /// @param perOrigin by volume uuid, the most snapshots that the rules may keep; the newest stay.
  ///   It neither overrides the minimum nor counts snapshots that are held or in use
  public static RetentionPlan plan(
      Collection<RetentionCandidate> snapshots,
      RetentionPolicy policy,
      Instant now,
      Duration clockJump,
      Set<String> deleted,
      Map<String, Integer> perOrigin) {
    var volumes = new TreeMap<String, List<RetentionCandidate>>();
    for (var snapshot : snapshots) {
      volumes.computeIfAbsent(snapshot.volume(), volume -> new ArrayList<>()).add(snapshot);
    }
    var verdicts = new ArrayList<Verdict>();
    var warnings = new ArrayList<String>();
    for (var ofVolume : volumes.values()) {
      var maximum = perOrigin.getOrDefault(ofVolume.getFirst().volume(), Integer.MAX_VALUE);
      new VolumePass(policy, now, clockJump.abs(), ofVolume)
          .evaluate(deleted, maximum, verdicts, warnings);
    }
    return new RetentionPlan(verdicts, warnings);
  }

  /// Applies the rules, assuming no clock jump.
  public static RetentionPlan plan(
      Collection<RetentionCandidate> snapshots, RetentionPolicy policy, Instant now) {
    return plan(snapshots, policy, now, Duration.ZERO);
  }

  /// The display classes (`daily`, `weekly`) of a snapshot of `volume` taken at `at`: one for each
  /// bucket it is the first in.
  public static SortedSet<String> classesAt(
      Collection<RetentionCandidate> snapshots, RetentionPolicy policy, String volume, Instant at) {
    var time = at.atZone(policy.zone());
    var classes = new TreeSet<String>();
    for (var bucket : policy.buckets().keySet()) {
      if (snapshots.stream()
          .filter(
              snapshot -> volume.equals(snapshot.volume()) && policy.id().equals(snapshot.owner()))
          .noneMatch(snapshot -> isIn(bucket, bucket.key(time), snapshot, policy))) {
        classes.add(bucket.configKey());
      }
    }
    return classes;
  }

  private static boolean isIn(
      RetentionCalendarPeriod bucket,
      long key,
      RetentionCandidate snapshot,
      RetentionPolicy policy) {
    var created = snapshot.createdAt();
    return created != null && bucket.key(created.atZone(policy.zone())) == key;
  }

  /// Returns why no more snapshots of `volume` may be created, or null. Without a limit, failing
  /// deletions would fill the pool. Invalid snapshots do not count.
  public static @Nullable Message reasonToStop(
      Collection<RetentionCandidate> snapshots, RetentionPolicy policy, String volume) {
    var count =
        snapshots.stream()
            .filter(snapshot ->
                volume.equals(snapshot.volume()) && policy.id().equals(snapshot.owner()))
            .filter(snapshot -> !snapshot.is(RetentionCandidate.State.INVALID))
            .count();
    return count < policy.limit()
        ? null
        : Message.of(
            "policy %s has %d snapshots of volume %s and its limit is %d; find out why they are not deleted, or raise retention.limit",
            policy.id(), count, volume, policy.limit());
  }

  /// The retention pass over one volume's snapshots.
  private static final class VolumePass {
    private static final Comparator<RetentionCandidate> NEWEST_FIRST =
        Comparator.comparing(VolumePass::age)
            .reversed()
            .thenComparing(snapshot -> snapshot.is(RetentionCandidate.State.DAMAGED))
            .thenComparing(RetentionCandidate::name)
            .thenComparing(RetentionCandidate::uuid);

    private final RetentionPolicy policy;
    private final Instant now;
    private final Duration clockJump;
    private final List<RetentionCandidate> snapshots;

    /// Those the rules choose from, newest first, with their time in the policy's zone.
    private final List<Candidate> candidates = new ArrayList<>();

    private final Map<String, List<Supplier<Message>>> reasonsToKeep = new HashMap<>();
    private final Map<String, List<Supplier<Message>>> reasonsToDelete = new HashMap<>();

    private record Candidate(RetentionCandidate snapshot, ZonedDateTime time) {}

    VolumePass(
        RetentionPolicy policy,
        Instant now,
        Duration clockJump,
        List<RetentionCandidate> snapshots) {
      this.policy = policy;
      this.now = now;
      this.clockJump = clockJump;
      this.snapshots = snapshots.stream().sorted(NEWEST_FIRST).toList();
    }

    void evaluate(Set<String> deleted, int maximum, List<Verdict> verdicts, List<String> warnings) {
      for (var snapshot : snapshots) {
        keepUnmanaged(snapshot, warnings);
        keepInUse(snapshot);
      }
      var inUse = Set.copyOf(reasonsToKeep.keySet());
      chooseCandidates();
      expireOfDeletedVolume(deleted);
      keepLast();
      keepWithin();
      policy.buckets().forEach(this::keepBuckets);
      dropBeyond(maximum, inUse);
      keepMinimum();
      keepNewestIntact();
      keepAllAfterClockJump(warnings);
      for (var snapshot : snapshots) {
        verdicts.add(verdict(snapshot));
      }
    }

    private void keepUnmanaged(RetentionCandidate snapshot, List<String> warnings) {
      var owner = snapshot.owner();
      var created = snapshot.createdAt();
      if (owner == null) {
        keep(snapshot, "it was not created by a policy");
      } else if (!owner.equals(policy.id())) {
        keep(snapshot, "it belongs to policy " + owner);
      } else if (snapshot.is(RetentionCandidate.State.MODIFIED)) {
        keep(snapshot, "it was renamed or made writable");
        warnings.add(
            "snapshot %s was renamed or made writable, so its policy will stop managing it"
                .formatted(snapshot.name()));
      } else if (snapshot.is(RetentionCandidate.State.OUT_OF_SCOPE)
          && !snapshot.is(RetentionCandidate.State.INVALID)) {
        keep(snapshot, "the policy does not select its volume");
      } else if (created == null) {
        keep(snapshot, "its creation time is unknown");
      } else if (created.isAfter(now)) {
        var ahead = HumanFormat.duration(Duration.between(now, created));
        keep(snapshot, "it is dated %s in the future".formatted(ahead));
        warnings.add(
            "snapshot %s is dated %s in the future and is kept; check the clock"
                .formatted(snapshot.name(), ahead));
      }
    }

    private void keepInUse(RetentionCandidate snapshot) {
      for (var hold : snapshot.holds()) {
        keep(snapshot, "held by " + hold);
      }
      if (snapshot.is(RetentionCandidate.State.MISDATED_NEWEST)) {
        keep(snapshot, "it is the newest, although an older one has a later date");
      }
      if (snapshot.is(RetentionCandidate.State.OPEN)) {
        keep(snapshot, "it is open");
      }
      if (snapshot.is(RetentionCandidate.State.MERGING)) {
        keep(snapshot, "it is being merged into its origin");
      }
      if (snapshot.is(RetentionCandidate.State.UNDER_INSPECTION)) {
        keep(snapshot, "it is being verified");
      }
    }

    /// A snapshot that is merging or unreadable must not represent a period.
    private void chooseCandidates() {
      for (var snapshot : snapshots) {
        var created = snapshot.createdAt();
        if (!isOwnedByPolicy(snapshot) || created == null || created.isAfter(now)) {
          continue;
        }
        if (snapshot.isReliable()) {
          candidates.add(new Candidate(snapshot, created.atZone(policy.zone())));
        } else if (snapshot.is(RetentionCandidate.State.INVALID)) {
          drop(snapshot, "its store overflowed and it is unreadable");
        }
      }
    }

    /// A deleted volume gets no new snapshots, so the counting rules would keep its last ones for
    /// ever.
    private void expireOfDeletedVolume(Set<String> deleted) {
      var maxAge = policy.deletedVolumes();
      if (maxAge == null || !deleted.contains(snapshots.getFirst().volume())) {
        return;
      }
      while (!candidates.isEmpty()
          && candidates.getLast().time().toInstant().plus(maxAge).isBefore(now)) {
        drop(
            candidates.removeLast().snapshot(),
            "its volume was deleted, and it is older than " + HumanFormat.duration(maxAge));
      }
    }

    private boolean isOwnedByPolicy(RetentionCandidate snapshot) {
      return policy.id().equals(snapshot.owner());
    }

    private void keepLast() {
      for (var i = 0; i < candidates.size(); i++) {
        var snapshot = candidates.get(i).snapshot();
        if (i < policy.last()) {
          int number = i + 1;
          keep(
              snapshot,
              () -> Message.of("one of the last %d snapshots (number %d)", policy.last(), number));
        } else if (policy.last() > 0) {
          drop(snapshot, () -> Message.of("not among the last %d", policy.last()));
        }
      }
    }

    private void keepWithin() {
      var within = policy.within();
      if (within == null) {
        return;
      }
      var formatted = HumanFormat.duration(within);
      for (var candidate : candidates) {
        var age = Duration.between(candidate.time().toInstant(), now);
        if (age.compareTo(within) <= 0) {
          keep(candidate.snapshot(), "younger than " + formatted);
        } else {
          drop(candidate.snapshot(), "older than " + formatted);
        }
      }
    }

    /// Keeps one snapshot in each of the last `count` buckets that have any.
    private void keepBuckets(RetentionCalendarPeriod bucket, int count) {
      var oldest = policy.pick() == RetentionPolicy.Pick.OLDEST;
      var inOrder = oldest ? candidates.reversed() : candidates;
      var wanted = lastBuckets(bucket, count);
      var taken = new HashSet<Long>();
      for (var candidate : inOrder) {
        var key = bucket.key(candidate.time());
        var rank = wanted.get(key);
        var time = candidate.time();
        if (rank == null) {
          drop(
              candidate.snapshot(),
              () ->
                  Message.of(
                      "%s is past the %d %s that are kept",
                      bucket.label(time), count, bucket.frequency()));
        } else if (taken.add(key)) {
          keep(
              candidate.snapshot(),
              () ->
                  Message.of(
                      oldest ? "oldest of %s (%d of %d %s)" : "newest of %s (%d of %d %s)",
                      bucket.label(time),
                      rank,
                      count,
                      bucket.frequency()));
        } else {
          drop(
              candidate.snapshot(),
              () ->
                  Message.of(
                      oldest ? "not the oldest of %s" : "not the newest of %s",
                      bucket.label(time)));
        }
      }
    }

    /// The keys of the last `count` buckets that have any snapshot, each with its rank from 1.
    private Map<Long, Integer> lastBuckets(RetentionCalendarPeriod bucket, int count) {
      var ranks = new HashMap<Long, Integer>();
      for (var candidate : candidates) {
        var key = bucket.key(candidate.time());
        if (!ranks.containsKey(key)) {
          if (ranks.size() == count) {
            break;
          }
          ranks.put(key, ranks.size() + 1);
        }
      }
      return ranks;
    }

    private void dropBeyond(int maximum, Set<String> inUse) {
      var excess =
          candidates.stream()
              .map(Candidate::snapshot)
              .filter(snapshot -> isKept(snapshot) && !inUse.contains(snapshot.uuid()))
              .skip(maximum)
              .toList();
      for (var snapshot : excess) {
        reasonsToKeep.remove(snapshot.uuid());
        reasonsToDelete.remove(snapshot.uuid());
        drop(snapshot, "snapshot.perOrigin allows only %d classic snapshots".formatted(maximum));
      }
    }

    private void keepMinimum() {
      var kept = candidates.stream().filter(candidate -> isKept(candidate.snapshot())).count();
      for (var candidate : candidates) {
        if (kept >= policy.minimum()) {
          return;
        }
        if (!isKept(candidate.snapshot())) {
          keep(candidate.snapshot(), () -> Message.of("at least %d are kept", policy.minimum()));
          kept++;
        }
      }
    }

    /// Damaged and salvaged snapshots expire like others, or one bad block that they all share
    /// would fill the pool.
    private void keepNewestIntact() {
      var newestFirst = candidates.stream().map(Candidate::snapshot).toList();
      // The newest that can be read in full may itself be salvaged.
      var readable =
          RetentionCandidate.newestWithout(Set.of(RetentionCandidate.State.DAMAGED), newestFirst);
      for (var last : List.of(RetentionCandidate.lastIntact(newestFirst), readable)) {
        last.filter(snapshot -> !isKept(snapshot))
            .ifPresent(snapshot -> keep(snapshot, "all newer snapshots are damaged"));
      }
    }

    private void keepAllAfterClockJump(List<String> warnings) {
      if (clockJump.compareTo(policy.clockLimit()) <= 0) {
        return;
      }
      var moved =
          "the clock moved by %s, more than %s"
              .formatted(
                  HumanFormat.duration(clockJump), HumanFormat.duration(policy.clockLimit()));
      var spared = 0;
      for (var snapshot : snapshots) {
        if (!isKept(snapshot)) {
          keep(snapshot, moved);
          spared++;
        }
      }
      if (spared > 0) {
        warnings.add(
            "%s: deletion of %s is suspended until the time is confirmed"
                .formatted(moved, HumanFormat.count(spared, "snapshot")));
      }
    }

    private Verdict verdict(RetentionCandidate snapshot) {
      var keep = reasonsToKeep.get(snapshot.uuid());
      return keep == null
          ? new Verdict(
              snapshot, false, Objects.requireNonNull(reasonsToDelete.get(snapshot.uuid())))
          : new Verdict(snapshot, true, keep);
    }

    private boolean isKept(RetentionCandidate snapshot) {
      return reasonsToKeep.containsKey(snapshot.uuid());
    }

    /// Keeps a snapshot for a reason that the console does not show, and so does not translate.
    private void keep(RetentionCandidate snapshot, String reason) {
      keep(snapshot, () -> Message.verbatim(reason));
    }

    private void keep(RetentionCandidate snapshot, Supplier<Message> reason) {
      reasonsToKeep.computeIfAbsent(snapshot.uuid(), uuid -> new ArrayList<>(2)).add(reason);
    }

    private void drop(RetentionCandidate snapshot, String reason) {
      drop(snapshot, () -> Message.verbatim(reason));
    }

    private void drop(RetentionCandidate snapshot, Supplier<Message> reason) {
      reasonsToDelete.computeIfAbsent(snapshot.uuid(), uuid -> new ArrayList<>(4)).add(reason);
    }

    private static Instant age(RetentionCandidate snapshot) {
      var created = snapshot.createdAt();
      return created == null ? Instant.MIN : created;
    }
  }
}
