package io.lumeo.alerts;

import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Text templates with `{name}` placeholders.
final class Words {
  private static final Pattern PLACE = Pattern.compile("\\{([a-z_]+)\\}");

  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Cf}\\u2028\\u2029]");

  private Words() {}

  static String fill(String text, UnaryOperator<String> value) {
    return PLACE
        .matcher(text)
        .replaceAll(place -> Matcher.quoteReplacement(value.apply(place.group(1))));
  }

  /// Fills in what a driver calls its pool: `{term}`, `{Term}` at the start, or `{Group}` for one
  /// that others draw from.
  ///
  /// @param term empty if no driver is known, as in Prometheus
  static String withTerm(String text, String term) {
    var word = term.isEmpty() ? "pool" : term;
    var capital = Character.toUpperCase(word.charAt(0)) + word.substring(1);
    return text.replace("{term}", word)
        .replace("{Term}", capital)
        .replace("{Group}", term.isEmpty() ? "Volume group" : capital);
  }

  /// On one line and without anything that a terminal or a header would obey.
  static String oneLine(String text) {
    return CONTROL.matcher(text).replaceAll("?");
  }
}
