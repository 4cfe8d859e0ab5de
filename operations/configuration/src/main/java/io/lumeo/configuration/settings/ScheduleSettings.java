package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.policies.CronSchedule;
import io.lumeo.policies.JobSchedule;
import java.time.Duration;
import java.time.ZoneId;
import java.util.Optional;

/// The settings of a schedule, without its owner's id.
///
/// @param schedule a [CronSchedule] expression; `H` is derived from the owner's id
public record ScheduleSettings(
    String schedule, ZoneId zone, Duration jitter, Optional<Duration> catchUp) {
  /// These keys are inlined into each section that has a schedule.
  static final ConfigSection<ScheduleSettings> SECTION =
      ConfigSection.of(ScheduleSettings.class, "timetable", "A schedule")
          .required(
              "schedule",
              ConfigScalarTypes.SCHEDULE,
              "a cron expression: minute hour day month weekday")
          .withDefault(
              "zone",
              ConfigScalarTypes.ZONE,
              ZoneId.of("UTC"),
              "UTC",
              "the time zone of the schedule")
          .withDefault(
              "jitter",
              ConfigScalarTypes.duration("0s", "1d"),
              "0s",
              "the maximum delay added to each run, to spread the load")
          .optional(
              "catchUp",
              ConfigScalarTypes.DURATION,
              "how late a missed run may still start (default: one period of the schedule)");

  /// Creates the schedule for an owner.
  ///
  /// @param id 1 to 63 characters of `a-z0-9._-`
  public JobSchedule of(String id) {
    return new JobSchedule(
        id, CronSchedule.parse(schedule, id), zone, jitter, catchUp.orElse(null));
  }
}
