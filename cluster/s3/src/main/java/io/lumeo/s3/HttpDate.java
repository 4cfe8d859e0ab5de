package io.lumeo.s3;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.JsonRecordMapper;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Optional;

/// Formats and parses dates in HTTP headers and XML.
public final class HttpDate {
  /// The JDK's RFC 1123 writes a day with one digit, which Go's clients refuse.
  private static final DateTimeFormatter FIXED =
      DateTimeFormatter.ofPattern("EEE, dd MMM uuuu HH:mm:ss 'GMT'", Locale.US)
          .withZone(ZoneOffset.UTC);

  private HttpDate() {}

  static String format(Instant time) {
    return FIXED.format(time);
  }

  /// Parses an ISO 8601 time that the masters can store; returns empty if it is invalid.
  static Optional<Instant> parseIso(String text) {
    try {
      return Optional.of(JsonRecordMapper.parseInstant("date", text));
    } catch (InvalidJsonException _) {
      return Optional.empty();
    }
  }

  /// Parses an RFC 1123 date; returns empty if it is invalid.
  public static Optional<Instant> parse(String text) {
    try {
      return Optional.of(DateTimeFormatter.RFC_1123_DATE_TIME.parse(text, Instant::from));
    } catch (DateTimeParseException _) {
      return Optional.empty();
    }
  }
}
