package io.lumeo.alerts;

import static java.util.Objects.requireNonNull;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.Map;

/// A condition on a label, written as Alertmanager writes it: `host="db1"`, `pool!="scratch"`,
/// `lv=~"test-.*"`, `vg!~"a|b"`. A label that is absent has the empty value; `alertname`,
/// `severity` and `object` (`vg0/data`, whichever of a pool or a volume it is) are labels too.
///
/// @param equal whether the value is to match, or not to match
/// @param expression whether `value` is an RE2 regular expression, which the whole label must match
public record LabelMatcher(String label, boolean equal, boolean expression, String value) {
  private static final Pattern FORM =
      Pattern.compile(
          "\\s*([a-zA-Z_]\\w*)\\s*(=~|!~|!=|=)\\s*(?:\"([^\"]*)\"|((?:[^\"\\s=~][^\"\\s]*)?))\\s*");

  /// A repetition count, and what precedes it if that may be more than one character.
  private static final Pattern COUNT = Pattern.compile("([)E]?)\\{(?:\\d+,)?(\\d+),?}");

  private static final int MAX_INSTRUCTIONS = 3_000;
  private static final int MAX_ESTIMATE = 200_000;

  /// Parses a matcher.
  ///
  /// @throws IllegalArgumentException if the text is not a valid matcher
  public static LabelMatcher parse(String text) {
    var form = FORM.matcher(text);
    if (!form.matches()) {
      throw new IllegalArgumentException(
          "invalid matcher '%s': expected a form such as host=\"db1\" or lv=~\"test-.*\""
              .formatted(text));
    }
    var operator = requireNonNull(form.group(2));
    var matcher =
        new LabelMatcher(
            requireNonNull(form.group(1)),
            operator.startsWith("="),
            operator.endsWith("~"),
            requireNonNull(form.group(3) == null ? form.group(4) : form.group(3)));
    try {
      if (matcher.expression && matcher.isTooLarge()) {
        throw new PatternSyntaxException("the expression is too large", matcher.value);
      }
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException(
          "invalid matcher '%s': %s".formatted(text, e.getDescription()), e);
    }
    return matcher;
  }

  /// RE2/J expands counted repetitions without a limit, so their size is estimated before
  /// compiling.
  private boolean isTooLarge() {
    double estimate = value.length();
    double innermost = 1;
    for (var counts = COUNT.matcher(value); counts.find(); ) {
      double count = Math.max(1, Double.parseDouble(counts.group(2)));
      if ("".equals(counts.group(1))) {
        innermost = Math.max(innermost, count);
      } else {
        estimate *= count;
      }
    }
    return value.length() > MAX_INSTRUCTIONS
        || estimate * innermost > MAX_ESTIMATE
        || pattern().programSize() > MAX_INSTRUCTIONS;
  }

  /// Whether the labels satisfy this condition. Takes time linear in the length of the label.
  public boolean matches(Map<String, String> labels) {
    var text = labels.getOrDefault(label, "");
    return (expression ? pattern().matches(text) : value.equals(text)) == equal;
  }

  private Pattern pattern() {
    return Pattern.compile(value, Pattern.DOTALL);
  }

  /// Formats the matcher in the form that [#parse] reads.
  @Override
  public String toString() {
    var operator = (equal ? "=" : "!") + (expression ? "~" : equal ? "" : "=");
    return "%s%s\"%s\"".formatted(label, operator, value);
  }
}
