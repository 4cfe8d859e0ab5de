package io.lumeo.alerts;

import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.regex.Pattern;

/// A regular expression whose matching is given up after a number of steps. Safe for use by several
/// threads.
///
/// A step is a call to the text. Java can also backtrack without reading, as in `(|)(|)(|)x`. So
/// each alternative ends with an empty lookahead, which asks the text for its length; and nothing
/// but groups and characters may be repeated.
final class BoundedRegex {
  /// Sound expressions need some hundreds.
  private static final int MOST_STEPS = 200_000;

  private static final String STEP = "(?=)";
  private static final String ESCAPE = "\\\\(?:[dDsSwWnrt\\W_]|[pP]\\{\\w+})";
  private static final String REPETITION = "(?:[*+?]|\\{\\d{1,3}(?:,\\d{0,3})?})[?+]?";

  /// A literal, an escape, a quotation that is not empty, a class, or the end of a group.
  private static final String REPEATABLE =
      String.join(
          "|",
          "[^\\\\\\[(){|*+?^$]",
          ESCAPE,
          "\\\\Q(?!\\\\E).+?\\\\E",
          "\\[\\^?+(?:[^\\\\\\[\\]]|" + ESCAPE + ")++]",
          "\\)");

  /// One of those, or the start of a group, flags, an anchor or `|`.
  private static final Pattern TOKEN =
      Pattern.compile(
          "\\G(?:(?:%s)(?:%s)?|\\((?:\\?[ims-]*[:)])?|[|^$]|\\\\[AbBz])"
              .formatted(REPEATABLE, REPETITION),
          Pattern.DOTALL);

  private final Pattern pattern;

  private BoundedRegex(Pattern pattern) {
    this.pattern = pattern;
  }

  /// Empty if `expression`, which must be valid, has something whose steps cannot be counted.
  static Optional<BoundedRegex> of(String expression) {
    var counted = new StringBuilder();
    var tokens = TOKEN.matcher(expression);
    for (int at = 0; at < expression.length(); at = tokens.end()) {
      if (!tokens.find()) {
        return Optional.empty();
      }
      var token = tokens.group();
      counted.append(token.equals("|") || token.startsWith(")") ? STEP : "").append(token);
    }
    return Optional.of(new BoundedRegex(Pattern.compile(counted.toString(), Pattern.DOTALL)));
  }

  /// Whether all of `text` matches; empty if that takes too many steps or too much stack.
  Optional<Boolean> matches(String text) {
    try {
      // Only with transparent bounds does a lookahead ask for the length.
      return Optional.of(pattern.matcher(new Metered(text)).useTransparentBounds(true).matches());
    } catch (CancellationException | StackOverflowError _) {
      return Optional.empty();
    }
  }

  /// A text that answers only so often.
  private static final class Metered implements CharSequence {
    private final String text;
    private int steps;

    Metered(String text) {
      this.text = text;
    }

    private void step() {
      if (++steps > MOST_STEPS) {
        throw new CancellationException();
      }
    }

    @Override
    public char charAt(int index) {
      step();
      return text.charAt(index);
    }

    @Override
    public int length() {
      step();
      return text.length();
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return text.substring(start, end);
    }

    @Override
    public String toString() {
      return text;
    }
  }
}
