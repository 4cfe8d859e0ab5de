package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.policies.CronSchedule;
import io.lumeo.policies.Timetable;
import java.time.Duration;
import java.time.ZoneId;
import java.util.Optional;

/// The settings of a schedule: a timetable without its owner's id.
///
/// @param schedule an expression that [CronSchedule] takes; its `H` is drawn from the owner's id
public record TimetableSettings(
    String schedule, ZoneId zone, Duration jitter, Optional<Duration> catchUp) {
  /// Its keys stand among those of whatever has a schedule.
  static final Section<TimetableSettings> SECTION =
      Section.of(TimetableSettings.class, "timetable", "When something runs")
          .required(
              "schedule", Scalars.SCHEDULE, "when, as cron has it: minute hour day month weekday")
          .defaulting(
              "zone", Scalars.ZONE, ZoneId.of("UTC"), "UTC", "whose clock the schedule means")
          .defaulting(
              "jitter",
              Scalars.duration("0s", "1d"),
              "0s",
              "by how much a run may be late, so that not all begin at once")
          .optional(
              "catchUp",
              Scalars.DURATION,
              "how late a missed run is still made (default: one period of the schedule)");

  /// The timetable of what is known by `id`.
  ///
  /// @param id 1 to 63 of `a-z0-9._-`
  public Timetable of(String id) {
    return new Timetable(id, CronSchedule.parse(schedule, id), zone, jitter, catchUp.orElse(null));
  }
}
