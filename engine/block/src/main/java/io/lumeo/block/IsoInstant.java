package io.lumeo.block;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;

/// Reads and writes instants exactly as [Instant] does, at a fraction of its formatter's cost in a
/// process that has just started. Every volume has one, and a list of thousands would wait for it.
public final class IsoInstant {
  /// What is read without the formatter: `0` is a digit. The fraction may be shorter or missing.
  private static final byte[] SHAPE =
      "0000-00-00T00:00:00.000000000Z".getBytes(StandardCharsets.ISO_8859_1);

  private static final int POINT = 19;
  private static final int ZONE = 29;
  private static final int DAY_SECONDS = 86_400;
  private static final long YEAR_10000 = 253_402_300_800L;

  private IsoInstant() {}

  /// As [Instant#parse].
  ///
  /// @throws java.time.DateTimeException if it is no instant
  public static Instant parse(String text) {
    var bytes = text.getBytes(StandardCharsets.ISO_8859_1);
    if (!isUsual(bytes)) {
      return Instant.parse(text);
    }
    int hour = number(bytes, 11, 13);
    int minute = number(bytes, 14, 16);
    int second = number(bytes, 17, POINT);
    if (hour > 23 || minute > 59 || second > 59) {
      return Instant.parse(text); // it also knows 24:00 and leap seconds
    }
    var date = LocalDate.of(number(bytes, 0, 4), number(bytes, 5, 7), number(bytes, 8, 10));
    return Instant.ofEpochSecond(
        date.toEpochDay() * DAY_SECONDS + hour * 3600L + minute * 60L + second,
        number(bytes, POINT + 1, ZONE));
  }

  private static boolean isUsual(byte[] text) {
    int end = text.length - 1;
    if (end < POINT || end > ZONE || text[end] != 'Z') {
      return false;
    }
    for (int i = 0; i < end; i++) {
      if (SHAPE[i] == '0' ? text[i] < '0' || text[i] > '9' : text[i] != SHAPE[i]) {
        return false;
      }
    }
    return true;
  }

  /// Digits that the text ends before count as zeroes.
  private static int number(byte[] text, int begin, int end) {
    int number = 0;
    for (int i = begin; i < end; i++) {
      number = number * 10 + (i < text.length - 1 ? text[i] - '0' : 0);
    }
    return number;
  }

  /// As [Instant#toString].
  public static String format(Instant instant) {
    long seconds = instant.getEpochSecond();
    if (seconds < 0 || seconds >= YEAR_10000) {
      return instant.toString();
    }
    var date = LocalDate.ofEpochDay(seconds / DAY_SECONDS);
    int ofDay = (int) (seconds % DAY_SECONDS);
    int nanos = instant.getNano();
    var text = SHAPE.clone();
    put(text, 4, date.getYear());
    put(text, 7, date.getMonthValue());
    put(text, 10, date.getDayOfMonth());
    put(text, 13, ofDay / 3600);
    put(text, 16, ofDay / 60 % 60);
    put(text, POINT, ofDay % 60);
    put(text, ZONE, nanos);
    int end = nanos == 0 ? POINT : ZONE;
    for (int rest = nanos; rest > 0 && rest % 1000 == 0; rest /= 1000) {
      end -= 3; // the fraction has 3, 6 or 9 digits
    }
    text[end] = 'Z';
    return new String(text, 0, end + 1, StandardCharsets.ISO_8859_1);
  }

  /// Writes the digits of a number so that they end before `end`.
  private static void put(byte[] text, int end, int number) {
    for (int i = end - 1, rest = number; rest > 0; i--, rest /= 10) {
      text[i] = (byte) ('0' + rest % 10);
    }
  }
}
