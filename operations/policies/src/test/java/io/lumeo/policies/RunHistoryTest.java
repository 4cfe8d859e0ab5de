package io.lumeo.policies;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Simulates years of runs with downtime, crashes and clock jumps.
class RunHistoryTest {

  @Test
  @Slow
  void inTenYearsOfEveryZoneEachDayHasItsRunAndNoneHasTwo() {
    for (var zone : DistinctTimeZones.distinct()) {
      var nightly =
          new JobSchedule(
              "nightly", CronSchedule.parse("30 2 * * *"), zone, Duration.ofMinutes(40), null);
      var agent = new Agent(nightly, DistinctTimeZones.BEGIN);
      for (var now = DistinctTimeZones.BEGIN; now.isBefore(DistinctTimeZones.END); ) {
        now = agent.look(now).nextDueAt();
      }
      assertThat(agent.begun).as(zone.toString()).hasSizeBetween(3652, 3653);
      assertThat(agent.skips).isEmpty();
    }
  }

  @SeededTest(seeds = 25)
  void everyScheduledInstantIsRunOrAccountedForThroughDowntimeAndCrashes(Random random) {
    var timetable = timetable(random);
    var begin = DistinctTimeZones.BEGIN.plus(Duration.ofDays(random.nextInt(2500)));
    var agent = new Agent(timetable, begin);
    var now = begin;
    for (var i = 0; i < 400; i++) {
      if (random.nextInt(10) == 0) {
        agent.pollAndCrash(now);
      } else {
        agent.look(now);
      }
      now = now.plus(pause(random));
    }
    var last = agent.look(now).handledUpTo();
    assertThat(agent.unaccounted(begin, last)).isEmpty();
    for (var skip : agent.skips) {
      if (!skip.more()) {
        assertThat(agent.missed(skip.first(), skip.last())).hasSize(skip.count());
      }
    }
  }

  @SeededTest(seeds = 25)
  void aClockThatJumpsMakesNoRunTwiceAndLosesNoneOnceItIsRight(Random random) {
    var timetable = timetable(random);
    var agent = new Agent(timetable, Instant.parse("2024-06-01T00:00:00Z"));
    var trueTime = Instant.parse("2024-06-01T00:00:00Z");
    var skew = Duration.ZERO;
    for (var i = 0; i < 300; i++) {
      if (random.nextInt(20) == 0) {
        skew = random.nextInt(3) == 0 ? Duration.ZERO : skew(random);
      }
      agent.look(trueTime.plus(skew));
      trueTime = trueTime.plus(pause(random));
    }
    var right = trueTime;
    for (var i = 0; i < 200; i++) {
      trueTime = agent.look(trueTime).nextDueAt();
    }
    for (var due = timetable.next(right);
        timetable.dueAt(due).isBefore(trueTime);
        due = timetable.next(due)) {
      assertThat(agent.begun).as(timetable.toString()).contains(due);
    }
  }

  private static JobSchedule timetable(Random random) {
    var zones = DistinctTimeZones.distinct();
    var cron = NaiveCron.random(random).text();
    return new JobSchedule(
        "policy",
        CronSchedule.parse(cron),
        zones.get(random.nextInt(zones.size())),
        random.nextBoolean() ? Duration.ZERO : Duration.ofMinutes(random.nextInt(200)),
        random.nextBoolean() ? null : Duration.ofMinutes(random.nextInt(3000)));
  }

  private static Duration pause(Random random) {
    return switch (random.nextInt(20)) {
      case 0 -> Duration.ofDays(random.nextInt(20));
      case 1, 2 -> Duration.ofHours(random.nextInt(40));
      default -> Duration.ofSeconds(1 + random.nextInt(7200));
    };
  }

  private static Duration skew(Random random) {
    var days = random.nextInt(3) == 0 ? 400 : 1;
    return Duration.ofSeconds(random.nextInt(-days * 86_400, days * 86_400));
  }

  /// A simulated agent and its persistent state.
  private static final class Agent {
    private final JobSchedule timetable;
    private final TreeSet<Instant> begun = new TreeSet<>();
    private final List<SchedulingDecision.SkippedRuns> skips = new ArrayList<>();
    private Instant handledUpTo;

    Agent(JobSchedule timetable, Instant since) {
      this.timetable = timetable;
      this.handledUpTo = since;
    }

    SchedulingDecision look(Instant now) {
      var plan = plan(now);
      begin(plan.run(), now);
      skips.addAll(plan.skips());
      handledUpTo = plan.handledUpTo();
      return plan;
    }

    /// Dies after the run was begun, and before anything else was noted.
    void pollAndCrash(Instant now) {
      begin(plan(now).run(), now);
    }

    private SchedulingDecision plan(Instant now) {

      return ScheduledRunPlanner.plan(timetable, handledUpTo, begun::contains, now);
    }

    private void begin(@Nullable Instant run, Instant now) {
      if (run != null) {

        assertThat(begun.add(run)).as("a second run of %s", run).isTrue();
        assertThat(timetable.dueAt(run)).isBeforeOrEqualTo(now).isAfterOrEqualTo(run);
      }
    }

    List<Instant> unaccounted(Instant after, Instant through) {
      var skipped = new TreeMap<Instant, Instant>();
      skips.forEach(skip -> skipped.put(skip.first(), skip.last()));
      return missed(timetable.next(after), through).stream()
          .filter(instant -> {
            var skip = skipped.floorEntry(instant);
            return skip == null || instant.isAfter(skip.getValue());
          })
          .toList();
    }

    List<Instant> missed(Instant first, Instant last) {
      var missed = new ArrayList<Instant>();
      for (var instant = first; !instant.isAfter(last); instant = timetable.next(instant)) {
        if (!begun.contains(instant)) {
          missed.add(instant);
        }
      }
      return missed;
    }
  }
}
