package io.lumeo.policies;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.policies.RetentionPreview.Snapshot;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class RetentionPreviewTest {
  private static final Instant MONDAY = Instant.parse("2026-03-02T00:00:00Z");

  @Test
  void aDailySnapshotIsKeptForAWeekAndSundaysForAMonth() {
    var policy =
        RetentionPolicy.of(
            "p", Map.of(RetentionCalendarPeriod.DAY, 7, RetentionCalendarPeriod.WEEK, 4));

    var days = RetentionPreview.of(JobSchedule.of("p", "0 3 * * *"), policy, MONDAY, 14).days();

    assertThat(days).hasSize(14);
    assertThat(days.getFirst().date()).isEqualTo(LocalDate.parse("2026-03-02"));
    var monday = days.get(7).kept().getFirst();
    assertThat(monday.at()).isEqualTo("2026-03-09T03:00:00Z");
    assertThat(monday.until()).isEqualTo("2026-03-16T03:00:00Z");
    assertThat(monday.reasons()).containsExactly("newest of day 2026-03-09 (7 of 7 daily)");
    var sunday = days.get(6).kept().getFirst();
    assertThat(sunday.until()).isEqualTo("2026-03-30T03:00:00Z");
    assertThat(sunday.reasons()).singleElement().asString().endsWith("(4 of 4 weekly)");
  }

  @Test
  void snapshotBeyondHorizonHasNoExpiry() {
    var policy = RetentionPolicy.of("p", Map.of(RetentionCalendarPeriod.YEAR, 5));

    var calendar = RetentionPreview.of(JobSchedule.of("p", "@yearly"), policy, MONDAY, 400);

    assertThat(calendar.truncatedAt()).isNull();
    assertThat(calendar.days().getFirst().kept()).extracting(Snapshot::until).containsOnlyNulls();
  }

  @Test
  void daysAreThoseOfThePolicysZone() {
    var zone = ZoneId.of("Asia/Shanghai");
    var policy = RetentionPolicy.of("p", Map.of(RetentionCalendarPeriod.DAY, 2)).withZone(zone);

    var days =
        RetentionPreview.of(JobSchedule.of("p", "0 1 * * *").withZone(zone), policy, MONDAY, 2)
            .days();

    assertThat(days.getFirst().date()).isEqualTo("2026-03-03");
    assertThat(days.getFirst().kept().getFirst().at()).isEqualTo("2026-03-02T17:00:00Z");
  }

  /// The calendar must match the actual retention of each snapshot.
  @Test
  void predictsRetention() {
    var timetable = JobSchedule.of("p", "0 */6 * * *");
    var policy =
        RetentionPolicy.of(
                "p", Map.of(RetentionCalendarPeriod.DAY, 3, RetentionCalendarPeriod.WEEK, 2))
            .withWithin(Duration.ofHours(20));
    var foreseen = new java.util.TreeMap<Instant, Snapshot>();
    RetentionPreview.of(timetable, policy, MONDAY, 10)
        .days()
        .forEach(day -> day.kept().forEach(snapshot -> foreseen.put(snapshot.at(), snapshot)));

    var there = new ArrayList<RetentionCandidate>();
    var end = MONDAY.plus(Duration.ofDays(30));
    for (var at = timetable.next(MONDAY); at.isBefore(end); at = timetable.next(at)) {
      there.add(
          new RetentionCandidate(
              at.toString(), "s", "v", at, "p", new TreeSet<>(), Set.of(), new TreeSet<>()));
      for (var gone : RetentionPlanner.plan(there, policy, at).deletions()) {
        there.remove(gone);
        var created = Instant.parse(gone.uuid());
        if (foreseen.containsKey(created)) {
          assertThat(foreseen.remove(created).until()).as(gone.uuid()).isEqualTo(at);
        }
      }
    }
    assertThat(foreseen).isEmpty();
  }

  @Test
  void theCalendarOfAPolicyThatKeepsEverythingEndsEarly() {
    var policy =
        new RetentionPolicy(
            "p",
            ZoneId.of("UTC"),
            Map.of(),
            RetentionPolicy.Pick.NEWEST,
            100_000,
            null,
            2,
            Duration.ofHours(6),
            100_001);
    var calendar = RetentionPreview.of(JobSchedule.of("p", "* * * * *"), policy, MONDAY, 366);
    assertThat(calendar.truncatedAt()).isEqualTo(MONDAY.plus(Duration.ofMinutes(1001)));
    var days = calendar.days();
    assertThat(days).hasSize(1);
    assertThat(days.getFirst().kept()).hasSize(1000);
  }
}
