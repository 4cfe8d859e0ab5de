package io.lumeo.storage.naming;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.TemporalAdjusters;
import java.util.Locale;
import java.util.regex.Pattern;

/// The text after `@` that selects a snapshot or backup by its time. It means the newest one at the
/// end of the period that it names.
///
/// | text | period |
/// | --- | --- |
/// | `latest` | all time |
/// | `2027-01-05`, `today`, `yesterday` | that day |
/// | `tuesday` | the last Tuesday before today |
/// | `2027-01-05T12:27`, `tuesdayT12:27:30` | that minute or second; `Z` or `+01:00` may follow |
/// | `12:27` | the last such minute that has begun |
public final class TimeExpression {
  /// Selects the newest of all.
  public static final String LATEST = "latest";

  private static final String WEEKDAY = "(?:mon|tues|wednes|thurs|fri|satur|sun)day";
  private static final String DAY = "(?:\\d{4}-\\d\\d-\\d\\d|today|yesterday|" + WEEKDAY + ")";

  /// Includes mistyped times, so that none is taken for a host's name.
  private static final Pattern SHAPE =
      Pattern.compile(LATEST + "|" + DAY + "|(?:" + DAY + "[T ]\\d*:|\\d\\d?:\\d)[\\d:.+Z-]*");

  private static final Pattern TIME_OF_DAY =
      Pattern.compile(
          "(?:(?<day>"
              + DAY
              + ")[T ])?(?<hour>\\d\\d?):(?<minute>\\d\\d)(?::(?<second>\\d\\d)(?<fraction>\\.\\d{1,9})?)?"
              + "(?<offset>Z|[+-][\\d:]+)?");

  private TimeExpression() {}

  /// Whether the text has the form of a time. A snapshot with that name takes precedence.
  public static boolean matches(String text) {
    return SHAPE.matcher(text).matches();
  }

  /// Whether the text is a weekday, which is more often a snapshot's name than a time.
  public static boolean isWeekday(String text) {
    return text.matches(WEEKDAY);
  }

  /// Returns the exclusive end of the period; [Instant#MAX] for [#LATEST].
  ///
  /// @param text one that [#matches]
  /// @param now in the zone whose days are meant
  /// @throws StorageException.NotFound if there is no such date or time
  public static Instant end(String text, ZonedDateTime now) throws StorageException.NotFound {
    try {
      if (text.equals(LATEST)) {
        return Instant.MAX;
      }
      return text.contains(":")
          ? endOfTime(text, now)
          : day(text, now.toLocalDate()).plusDays(1).atStartOfDay(now.getZone()).toInstant();
    } catch (DateTimeException _) {
      throw new StorageException.NotFound(
          "%s is neither a snapshot nor a valid date or time; expected YEAR-MONTH-DAY[THOUR:MINUTE[:SECOND]]"
              .formatted(HumanFormat.sanitize(text)));
    }
  }

  private static Instant endOfTime(String text, ZonedDateTime now) {
    var parts = TIME_OF_DAY.matcher(text);
    if (!parts.matches()) {
      throw new DateTimeException(text);
    }
    var offset = parts.group("offset");
    var second = parts.group("second");
    var fraction = parts.group("fraction");
    var day = parts.group("day");
    var there = offset == null ? now : now.withZoneSameInstant(ZoneOffset.of(offset));
    var time =
        LocalTime.of(
            Integer.parseInt(parts.group("hour")),
            Integer.parseInt(parts.group("minute")),
            second == null ? 0 : Integer.parseInt(second));
    var date =
        day == null
            ? there.toLocalDate().minusDays(time.isAfter(there.toLocalTime()) ? 1 : 0)
            : day(day, there.toLocalDate());
    // Of a time that occurs twice, the first: it is certain to precede what the user wants undone.
    var start = date.atTime(time).atZone(there.getZone()).toInstant();
    return fraction == null
        ? start.plusSeconds(second == null ? 60 : 1)
        : start.plus(Duration.parse("PT0" + fraction + "S")).plusNanos(1);
  }

  private static LocalDate day(String text, LocalDate today) {
    if (isWeekday(text)) {
      return today.with(
          TemporalAdjusters.previous(DayOfWeek.valueOf(text.toUpperCase(Locale.ROOT))));
    }
    return switch (text) {
      case "today" -> today;
      case "yesterday" -> today.minusDays(1);
      default -> LocalDate.parse(text);
    };
  }
}
