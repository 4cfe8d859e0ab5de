package io.lumeo.thin;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;

/// Reads and writes instants exactly as [Instant] does, at a fifth of its formatter's cost in a
/// process that has just started. Every volume has one, and a list of thousands would wait for it.
final class IsoInstant {
  /// What is read without the formatter: `d` is a digit. The fraction may be shorter or missing.
  private static final String SHAPE = "dddd-dd-ddTdd:dd:dd.ddddddddd";

  private static final int FRACTION = SHAPE.indexOf('.') + 1;
  private static final long YEAR_10000 = 253_402_300_800L;

  private IsoInstant() {}

  /// As [Instant#parse].
  ///
  /// @throws java.time.DateTimeException if it is no instant
  static Instant parse(String text) {
    int end = text.length() - 1;
    // The formatter also knows 24:00 and leap seconds.
    if (!isUsual(text, end) || text.startsWith("24", 11) || text.startsWith("60", 17)) {
      return Instant.parse(text);
    }
    return LocalDateTime.of(
            number(text, 0, 4),
            number(text, 5, 7),
            number(text, 8, 10),
            number(text, 11, 13),
            number(text, 14, 16),
            number(text, 17, 19),
            number(text, FRACTION, SHAPE.length()))
        .toInstant(ZoneOffset.UTC);
  }

  private static boolean isUsual(String text, int end) {
    if (end < FRACTION - 1 || end > SHAPE.length() || text.charAt(end) != 'Z') {
      return false;
    }
    for (int i = 0; i < end; i++) {
      char is = text.charAt(i);
      char wanted = SHAPE.charAt(i);
      if (wanted == 'd' ? is < '0' || is > '9' : is != wanted) {
        return false;
      }
    }
    return true;
  }

  /// Digits that the text ends before count as zeroes.
  private static int number(String text, int begin, int end) {
    int digits = text.length() - 1;
    int number = 0;
    for (int i = begin; i < end; i++) {
      number = number * 10 + (i < digits ? text.charAt(i) - '0' : 0);
    }
    return number;
  }

  /// As [Instant#toString].
  static String format(Instant instant) {
    long second = instant.getEpochSecond();
    if (second < 0 || second >= YEAR_10000) {
      return instant.toString();
    }
    var text = LocalDateTime.ofEpochSecond(second, instant.getNano(), ZoneOffset.UTC).toString();
    return text + (text.length() < FRACTION - 1 ? ":00Z" : "Z"); // a full minute has no seconds
  }
}
