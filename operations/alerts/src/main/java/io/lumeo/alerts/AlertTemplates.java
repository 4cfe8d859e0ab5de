package io.lumeo.alerts;

import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Text templates with `{name}` placeholders.
public final class AlertTemplates {
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{([a-z_]+)\\}");

  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Cf}\\u2028\\u2029]");

  private AlertTemplates() {}

  static String fill(String text, UnaryOperator<String> value) {
    return PLACEHOLDER
        .matcher(text)
        .replaceAll(place -> Matcher.quoteReplacement(value.apply(place.group(1))));
  }

  /// Replaces line breaks and control characters with `?`.
  public static String oneLine(String text) {
    return CONTROL.matcher(text).replaceAll("?");
  }
}
