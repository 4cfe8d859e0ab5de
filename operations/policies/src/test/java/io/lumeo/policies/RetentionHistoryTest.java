package io.lumeo.policies;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.policies.RetentionPolicy.Pick;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestRepetitions;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Simulates years of retention and compares it with a model that keeps the full history and
/// identifies periods by name.
class RetentionHistoryTest {
  private static final Map<RetentionCalendarPeriod, DateTimeFormatter> LABELS =
      Map.of(
          RetentionCalendarPeriod.HOUR, pattern("uuuu-MM-dd HH xxxxx"),
          RetentionCalendarPeriod.DAY, pattern("uuuu-MM-dd"),
          RetentionCalendarPeriod.WEEK, pattern("YYYY-ww"),
          RetentionCalendarPeriod.MONTH, pattern("uuuu-MM"),
          RetentionCalendarPeriod.QUARTER, pattern("uuuu-Q"),
          RetentionCalendarPeriod.YEAR, pattern("uuuu"));

  /// In Britain weeks are as ISO has them.
  private static DateTimeFormatter pattern(String pattern) {
    return DateTimeFormatter.ofPattern(pattern, Locale.UK);
  }

  @Test
  @Slow
  void matchesModelForTenYearsInEveryZone() {
    var zones = new ArrayList<>(DistinctTimeZones.distinct());
    Collections.shuffle(zones, new Random(0));
    for (var zone : zones.subList(0, TestRepetitions.of(zones.size() / 8, zones.size()))) {
      var policy = RetentionPolicy.defaults("nightly").withZone(zone);
      var history = new History(policy);
      var nightly = CronSchedule.parse("30 2 * * *");
      var day = 0;
      for (var now = nightly.next(DistinctTimeZones.BEGIN, zone);
          now.isBefore(DistinctTimeZones.END);
          now = nightly.next(now, zone)) {
        // Now and then the machine is off for a month.
        if (++day % 400 > 30) {
          history.make(now);
          history.sweep(now);
          if (day % 197 == 0) {
            history.compare(now);
          }
        }
      }
      assertThat(history.left).as(zone.toString()).hasSizeBetween(18, 23);
    }
  }

  @SeededTest(seeds = 60)
  void matchesModel(Random random) {
    var history = history(random, 1);
    history.compare(history.now);
  }

  @SeededTest(seeds = 30)
  void thereAreNeverFewerThanTheMinimum(Random random) {
    var history = history(random, 2 + random.nextInt(12));
    assertThat(history.left.size()).isGreaterThanOrEqualTo(history.policy.minimum());
  }

  private static History history(Random random, int minimum) {
    var zones = DistinctTimeZones.distinct();
    var zone = zones.get(random.nextInt(zones.size()));
    var history = new History(policy(random, zone).withMinimum(minimum));
    var now = DistinctTimeZones.BEGIN.plus(Duration.ofDays(random.nextInt(3000)));
    for (var i = 0; i < 150; i++) {
      now = now.plusSeconds(1 + random.nextInt(random.nextInt(8) == 0 ? 3_000_000 : 90_000));
      history.make(now);
      if (random.nextInt(4) > 0) {
        history.sweep(now);
      }
    }
    history.sweep(now);
    return history;
  }

  private static RetentionPolicy policy(Random random, ZoneId zone) {
    var buckets = new EnumMap<RetentionCalendarPeriod, Integer>(RetentionCalendarPeriod.class);
    buckets.put(
        List.of(RetentionCalendarPeriod.values()).get(random.nextInt(6)), 1 + random.nextInt(8));
    buckets.put(
        List.of(RetentionCalendarPeriod.values()).get(random.nextInt(6)), 1 + random.nextInt(8));
    var policy =
        RetentionPolicy.of("nightly", buckets)
            .withZone(zone)
            .withPick(random.nextBoolean() ? Pick.NEWEST : Pick.OLDEST)
            .withLast(random.nextInt(4));
    return random.nextBoolean()
        ? policy
        : policy.withWithin(Duration.ofHours(1 + random.nextInt(300)));
  }

  /// A volume's snapshots as they were made, and those that are left.
  private static final class History {
    private final RetentionPolicy policy;
    private final List<RetentionCandidate> made = new ArrayList<>();
    private List<RetentionCandidate> left = new ArrayList<>();
    private Instant now = Instant.EPOCH;

    History(RetentionPolicy policy) {
      this.policy = policy;
    }

    void make(Instant now) {
      var snapshot =
          new RetentionCandidate(
              "s" + made.size(),
              "s" + made.size(),
              "web",
              now,
              policy.id(),
              new TreeSet<>(),
              Set.of(),
              new TreeSet<>());
      made.add(snapshot);
      left.add(snapshot);
    }

    void sweep(Instant now) {
      this.now = now;
      var dry = RetentionPlanner.plan(left, policy, now);
      var newest = left.getLast();
      left = new ArrayList<>(dry.kept().reversed());
      assertThat(left.size()).isGreaterThanOrEqualTo(Math.min(made.size(), policy.minimum()));
      if (policy.pick() == Pick.NEWEST) {
        assertThat(left).contains(newest);
      }
      if (made.size() % 13 == 0) {
        // A run matches its dry run and is idempotent.
        assertThat(RetentionPlanner.plan(left, policy, now).deletions()).isEmpty();
      }
    }

    void compare(Instant now) {
      assertThat(left.stream().map(RetentionCandidate::name).toList())
          .as("%s at %s", policy, now)
          .isEqualTo(chosen(now));
    }

    /// The names that the rules choose of everything that was ever made.
    private List<String> chosen(Instant now) {
      var chosen = new HashSet<RetentionCandidate>();
      policy.buckets().forEach((bucket, count) -> chosen.addAll(ofBuckets(bucket, count)));
      chosen.addAll(made.subList(Math.max(0, made.size() - policy.last()), made.size()));
      var within = policy.within();
      for (var snapshot : made) {
        if (within != null && !created(snapshot).isBefore(now.minus(within))) {
          chosen.add(snapshot);
        }
      }
      for (var snapshot : made.reversed()) {
        if (chosen.size() < policy.minimum()) {
          chosen.add(snapshot);
        }
      }
      return made.stream().filter(chosen::contains).map(RetentionCandidate::name).toList();
    }

    private List<RetentionCandidate> ofBuckets(RetentionCalendarPeriod bucket, int count) {
      var ofLabel = new LinkedHashMap<String, RetentionCandidate>();
      for (var snapshot : made) {
        var label = LABELS.get(bucket).format(created(snapshot).atZone(policy.zone()));
        var before = ofLabel.remove(label);
        var chosen = before == null || policy.pick() == Pick.NEWEST ? snapshot : before;
        ofLabel.put(label, chosen);
      }
      return ofLabel.values().stream().skip(Math.max(0, ofLabel.size() - count)).toList();
    }

    private static Instant created(RetentionCandidate snapshot) {
      return Objects.requireNonNull(snapshot.createdAt());
    }
  }
}
