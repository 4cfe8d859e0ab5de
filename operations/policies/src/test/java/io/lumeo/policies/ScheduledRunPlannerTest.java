package io.lumeo.policies;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ScheduledRunPlannerTest {
  private static final JobSchedule NIGHTLY = JobSchedule.of("nightly", "0 2 * * *");
  private static final Instant MONDAY = Instant.parse("2026-03-02T02:00:00Z");
  private static final Instant TUESDAY = Instant.parse("2026-03-03T02:00:00Z");
  private static final Instant FRIDAY = Instant.parse("2026-03-06T02:00:00Z");

  private final TreeSet<Instant> begun = new TreeSet<>();

  @Test
  void nothingRunsBeforeItIsDue() {
    var plan = plan(NIGHTLY, MONDAY, TUESDAY.minusSeconds(1));
    assertThat(plan.run()).isNull();
    assertThat(plan.skips()).isEmpty();
    assertThat(plan.handledUpTo()).isEqualTo(MONDAY);
    assertThat(plan.nextDueAt()).isEqualTo(TUESDAY);
  }

  @Test
  void aRunThatIsDueRuns() {
    var plan = plan(NIGHTLY, MONDAY, TUESDAY.plusSeconds(5));
    assertThat(run(plan)).isEqualTo(TUESDAY);
    assertThat(plan.handledUpTo()).isEqualTo(TUESDAY);
  }

  @Test
  void aRestartDoesNotRepeatARun() {
    assertThat(plan(NIGHTLY, TUESDAY, TUESDAY.plusSeconds(90)).run()).isNull();
    // The machine went down after the run was begun and before it was noted as handled.
    begun.add(TUESDAY);
    var plan = plan(NIGHTLY, MONDAY, TUESDAY.plusSeconds(90));
    assertThat(plan.run()).isNull();
    assertThat(plan.skips()).isEmpty();
    assertThat(plan.handledUpTo()).isEqualTo(TUESDAY);
  }

  /// Report 26: what was missed while the machine was off is made up for, once.
  @Test
  void newestMissedRunIsCaughtUpAndOthersAreRecorded() {
    var plan = plan(NIGHTLY, MONDAY, FRIDAY.plus(Duration.ofHours(7)));
    assertThat(run(plan)).isEqualTo(FRIDAY);

    assertThat(plan.skips())
        .singleElement()
        .satisfies(skip -> {
          assertThat(skip.count()).isEqualTo(3);
          assertThat(skip.first()).isEqualTo(TUESDAY);
          assertThat(skip.last()).isEqualTo(Instant.parse("2026-03-05T02:00:00Z"));
          assertThat(skip.reason())
              .isEqualTo(
                  "3 missed between 2026-03-03 02:00 UTC and 2026-03-05 02:00 UTC:"
                      + " superseded by the run of 2026-03-06 02:00 UTC");
        });
  }

  @Test
  void aRunThatIsLaterThanItsCatchUpIsSkippedWithTheReason() {
    var strict =
        new JobSchedule(
            "nightly", NIGHTLY.schedule(), NIGHTLY.zone(), Duration.ZERO, Duration.ofHours(1));
    assertThat(plan(strict, MONDAY, TUESDAY.plus(Duration.ofMinutes(59))).run()).isNotNull();
    var plan = plan(strict, MONDAY, TUESDAY.plus(Duration.ofHours(2)));
    assertThat(plan.run()).isNull();
    assertThat(plan.handledUpTo()).isEqualTo(TUESDAY);
    assertThat(plan.skips())
        .singleElement()
        .satisfies(skip -> {
          assertThat(skip.reason())
              .isEqualTo(
                  "the run of 2026-03-03 02:00 UTC is 2 h late, beyond the catch-up window of 1 h");
        });
  }

  @Test
  void zeroCatchUpStillRunsOnTime() {
    var never =
        new JobSchedule(
            "nightly", NIGHTLY.schedule(), NIGHTLY.zone(), Duration.ZERO, Duration.ZERO);
    assertThat(plan(never, MONDAY, TUESDAY.plusSeconds(20)).run()).isNotNull();
    assertThat(plan(never, MONDAY, TUESDAY.plusSeconds(90)).run()).isNull();
  }

  @Test
  void aClockThatIsSetBackRepeatsNothing() {
    begun.addAll(List.of(MONDAY, TUESDAY));
    var plan = plan(NIGHTLY, TUESDAY, TUESDAY.minusSeconds(10));
    assertThat(plan.run()).isNull();
    var again = plan(NIGHTLY, plan.handledUpTo(), TUESDAY.plusSeconds(1));
    assertThat(again.run()).isNull();
    assertThat(again.skips()).isEmpty();
    assertThat(again.handledUpTo()).isEqualTo(TUESDAY);
  }

  @Test
  void aClockThatWasAYearAheadDoesNotStopASchedule() {
    var ahead = MONDAY.plus(Duration.ofDays(365));
    var wrong = plan(NIGHTLY, MONDAY, ahead);
    begun.add(MONDAY);
    begun.add(run(wrong));
    var right = plan(NIGHTLY, wrong.handledUpTo(), TUESDAY.plusSeconds(30));
    assertThat(run(right)).isEqualTo(TUESDAY);
    assertThat(right.handledUpTo()).isEqualTo(TUESDAY);
  }

  @Test
  void missedRunCountIsBounded() {
    var often = JobSchedule.of("often", "* * * * *");
    var plan = plan(often, MONDAY, MONDAY.plus(Duration.ofDays(3650)));
    assertThat(run(plan)).isEqualTo(MONDAY.plus(Duration.ofDays(3650)));
    assertThat(plan.skips())
        .singleElement()
        .satisfies(skip -> {
          assertThat(skip.more()).isTrue();
          assertThat(skip.count()).isEqualTo(10_000);
          assertThat(skip.last()).isEqualTo(MONDAY.plus(Duration.ofDays(3650)).minusSeconds(60));
          assertThat(skip.reason()).startsWith("more than 10000 missed between");
        });
  }

  @Test
  void jitterIsTheSameForOneRunAndDiffersBetweenRuns() {
    var spread = jittered(Duration.ofMinutes(30));
    var delays = new TreeSet<Duration>();
    for (var run : spread.schedule().next(MONDAY, spread.zone(), 50)) {
      assertThat(spread.dueAt(run)).isEqualTo(spread.dueAt(run));
      delays.add(Duration.between(run, spread.dueAt(run)));
    }
    assertThat(delays).hasSizeGreaterThan(40);
    assertThat(delays.first()).isBetween(Duration.ZERO, Duration.ofMinutes(5));
    assertThat(delays.last()).isBetween(Duration.ofMinutes(25), Duration.ofMinutes(30));
  }

  @Test
  void aRunWaitsForItsJitter() {
    var spread = jittered(Duration.ofHours(3));
    var due = spread.dueAt(TUESDAY);
    assertThat(plan(spread, MONDAY, due.minusMillis(1)).run()).isNull();
    assertThat(plan(spread, MONDAY, due.minusMillis(1)).nextDueAt()).isEqualTo(due);
    assertThat(run(plan(spread, MONDAY, due))).isEqualTo(TUESDAY);
  }

  @Test
  void jitterNeverLetsARunOvertakeTheNext() {
    var often =
        new JobSchedule(
            "often",
            CronSchedule.parse("*/5 * * * *"),
            ZoneId.of("Europe/Berlin"),
            Duration.ofHours(2),
            null);
    var runs = often.schedule().next(MONDAY, often.zone(), 300);
    for (var i = 1; i < runs.size(); i++) {
      assertThat(often.dueAt(runs.get(i - 1))).isBefore(runs.get(i));
    }
  }

  @Test
  void trimsAndVerificationsKeepTimeAsSnapshotsDo() {
    var trim = JobSchedule.of("trim", "H(0-59) 3 * * SUN");
    var verify = JobSchedule.of("verify", "@monthly").withZone(ZoneId.of("Europe/Berlin"));
    assertThat(run(plan(trim, MONDAY, MONDAY.plus(Duration.ofDays(7)))))
        .isEqualTo(trim.next(MONDAY));
    assertThat(run(plan(verify, MONDAY, MONDAY.plus(Duration.ofDays(30)))))
        .isEqualTo(Instant.parse("2026-03-31T22:00:00Z"));
  }

  @Test
  void aPolicyIsOverdueAfterOneAndAHalfPeriods() {
    assertThat(NIGHTLY.overdueAt(TUESDAY.plusSeconds(40), Duration.ofMinutes(10)))
        .isEqualTo(Instant.parse("2026-03-04T14:10:00Z"));
  }

  @Test
  void rejectsInvalidSchedule() {
    assertThatThrownBy(() -> JobSchedule.of("Nightly!", "@daily"))
        .hasMessageContaining("invalid policy id \"Nightly!\"");
    assertThatThrownBy(() -> jittered(Duration.ofSeconds(-1)))
        .hasMessageContaining("neither may be negative");
  }

  private static JobSchedule jittered(Duration jitter) {
    return new JobSchedule("nightly", NIGHTLY.schedule(), NIGHTLY.zone(), jitter, null);
  }

  private SchedulingDecision plan(JobSchedule timetable, Instant handledUpTo, Instant now) {
    return ScheduledRunPlanner.plan(timetable, handledUpTo, begun::contains, now);
  }

  private static Instant run(SchedulingDecision plan) {
    var run = plan.run();
    assertThat(run).isNotNull();
    return run;
  }
}
