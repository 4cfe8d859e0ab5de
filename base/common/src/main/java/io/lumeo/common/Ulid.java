package io.lumeo.common;

import java.time.Instant;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/// A ULID: a globally unique id that sorts by time, with 48 bits of milliseconds and 80 random bits
/// in 26 letters of Crockford's base 32.
///
/// @see <a href="https://github.com/ulid/spec">The ULID specification</a>
public record Ulid(String text) {
  private static final String ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
  private static final Pattern PATTERN = Pattern.compile("[0-7][0-9A-HJKMNP-TV-Z]{25}");
  private static final long MAX_MILLIS = (1L << 48) - 1;
  private static final int TIME_LENGTH = 10;
  private static final int RANDOM_LENGTH = 16;
  private static final int BITS = 5;

  /// Validates the text.
  ///
  /// @throws IllegalArgumentException if it is not a ULID
  public Ulid {
    if (!isValid(text)) {
      throw new IllegalArgumentException("'" + text + "' is not a ULID");
    }
  }

  /// Generates a ULID with this timestamp, truncated to milliseconds. Times before 1970 are
  /// clamped.
  public static Ulid generate(Instant timestamp, RandomGenerator random) {
    long millis = Math.clamp(timestamp.toEpochMilli(), 0, MAX_MILLIS);
    var letters = new StringBuilder();
    for (int i = TIME_LENGTH - 1; i >= 0; i--) {
      letters.append(ALPHABET.charAt((int) (millis >>> (i * BITS)) & 31));
    }
    for (int i = 0; i < RANDOM_LENGTH; i++) {
      letters.append(ALPHABET.charAt(random.nextInt(32)));
    }
    return new Ulid(letters.toString());
  }

  /// Whether the text is a valid ULID.
  public static boolean isValid(String text) {
    return PATTERN.matcher(text).matches();
  }

  /// The embedded creation time.
  public Instant timestamp() {
    long millis = 0;
    for (int i = 0; i < TIME_LENGTH; i++) {
      millis = millis << BITS | ALPHABET.indexOf(text.charAt(i));
    }
    return Instant.ofEpochMilli(millis);
  }

  /// The next ULID in sort order.
  public Ulid next() {
    int last = text.length() - 1;
    while (text.charAt(last) == 'Z') {
      last--;
    }
    var raised = ALPHABET.charAt(ALPHABET.indexOf(text.charAt(last)) + 1);
    return new Ulid(text.substring(0, last) + raised + "0".repeat(text.length() - 1 - last));
  }

  @Override
  public String toString() {
    return text;
  }
}
