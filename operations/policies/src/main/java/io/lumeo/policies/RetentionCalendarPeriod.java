package io.lumeo.policies;

import io.lumeo.problem.Message;
import java.time.ZonedDateTime;
import java.time.temporal.IsoFields;

/// A calendar period for retention; one snapshot is kept per period.
public enum RetentionCalendarPeriod {
  HOUR("hourly"),
  DAY("daily"),
  /// An ISO week: it begins on Monday and belongs to the year of its Thursday.
  WEEK("weekly"),
  MONTH("monthly"),
  QUARTER("quarterly"),
  YEAR("yearly");

  private final String configKey;

  RetentionCalendarPeriod(String configKey) {

    this.configKey = configKey;
  }

  /// The configuration key, such as `weekly`.
  public String configKey() {
    return configKey;
  }

  /// A key that is equal exactly for times in the same bucket. The repeated hour at the end of
  /// daylight saving time counts as two.
  long key(ZonedDateTime time) {
    var day = time.toLocalDate().toEpochDay();
    return switch (this) {
      case HOUR -> ((day * 24 + time.getHour()) << 18) + time.getOffset().getTotalSeconds();
      case DAY -> day;
      case WEEK -> Math.floorDiv(day + 3, 7); // day 0 was a Thursday
      case MONTH -> time.getYear() * 12L + time.getMonthValue();
      case QUARTER -> time.getYear() * 4L + time.get(IsoFields.QUARTER_OF_YEAR);
      case YEAR -> time.getYear();
    };
  }

  /// The bucket's name: `day 2026-03-29`, `week 2026-W13`, `hour 2026-10-25T02+01:00`.
  Message label(ZonedDateTime time) {
    var name =
        switch (this) {
          case HOUR -> time.toLocalDate() + "T" + twoDigits(time.getHour()) + time.getOffset();
          case DAY -> time.toLocalDate().toString();
          case WEEK ->
              time.get(IsoFields.WEEK_BASED_YEAR)
                  + "-W"
                  + twoDigits(time.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR));
          case MONTH -> time.getYear() + "-" + twoDigits(time.getMonthValue());
          case QUARTER -> time.getYear() + "-Q" + time.get(IsoFields.QUARTER_OF_YEAR);
          case YEAR -> String.valueOf(time.getYear());
        };
    return switch (this) {
      case HOUR -> Message.of("hour %s", name);
      case DAY -> Message.of("day %s", name);
      case WEEK -> Message.of("week %s", name);
      case MONTH -> Message.of("month %s", name);
      case QUARTER -> Message.of("quarter %s", name);
      case YEAR -> Message.of("year %s", name);
    };
  }

  /// The [#configKey] as a word in a sentence.
  Message frequency() {
    return switch (this) {
      case HOUR -> Message.of("hourly");
      case DAY -> Message.of("daily");
      case WEEK -> Message.of("weekly");
      case MONTH -> Message.of("monthly");
      case QUARTER -> Message.of("quarterly");
      case YEAR -> Message.of("yearly");
    };
  }

  private static String twoDigits(int number) {
    return number < 10 ? "0" + number : String.valueOf(number);
  }

  /// Returns the period's name in a configuration: `hourly`.
  @Override
  public String toString() {
    return configKey;
  }
}
