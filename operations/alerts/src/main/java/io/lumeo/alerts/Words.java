package io.lumeo.alerts;

import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Text templates with `{name}` placeholders.
public final class Words {
  private static final Pattern PLACE = Pattern.compile("\\{([a-z_]+)\\}");

  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Cf}\\u2028\\u2029]");

  private Words() {}

  static String fill(String text, UnaryOperator<String> value) {
    return PLACE
        .matcher(text)
        .replaceAll(place -> Matcher.quoteReplacement(value.apply(place.group(1))));
  }

  /// Replaces line breaks and control characters with `?`.
  public static String oneLine(String text) {
    return CONTROL.matcher(text).replaceAll("?");
  }
}
