package io.lumeo.problem;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.ResourceBundle;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The English text of each [ProblemCode], from `messages.properties`. A placeholder without an
/// argument stays in the text. Thread-safe.
public final class MessageCatalog {
  private static final ResourceBundle MESSAGES =
      ResourceBundle.getBundle("io.lumeo.problem.messages", Locale.ROOT);
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{(\\w+)(?::(\\w+))?}");

  private MessageCatalog() {}

  /// The title with its placeholders.
  private static String titleTemplate(ProblemCode code) {
    return MESSAGES.getString(code.id() + ".title");
  }

  /// The names of the arguments in the title.
  public static List<String> parameters(ProblemCode code) {
    return PLACEHOLDER
        .matcher(titleTemplate(code))
        .results()
        .map(match -> match.group(1).toLowerCase(Locale.ROOT))
        .distinct()
        .toList();
  }

  /// The one-line description of the problem.
  public static String title(ProblemCode code, Map<String, String> arguments) {
    var template =
        find(code, "stopped")
            .filter(_ -> !arguments.containsKey("value"))
            .orElseGet(() -> titleTemplate(code));
    if ("pool".equals(arguments.get("pool"))) { // avoids "pool pool"
      template =
          template.replace("{Term} {pool}", "The {term}").replace("{term} {pool}", "the {term}");
    }
    return fill(template, arguments);
  }

  /// The consequence of an alert; empty for other codes.
  public static String meaning(ProblemCode code) {
    return find(code, "meaning").orElse("");
  }

  /// The [instruction][Remedy#instruction] that all problems with this code share, if any.
  public static Optional<String> remedy(ProblemCode code, Map<String, String> arguments) {
    return find(code, "remedy").map(template -> fill(template, arguments));
  }

  private static Optional<String> find(ProblemCode code, String part) {
    return Optional.of(code.id() + "." + part)
        .filter(MESSAGES::containsKey)
        .map(MESSAGES::getString);
  }

  private static String fill(String template, Map<String, String> arguments) {
    return PLACEHOLDER
        .matcher(template)
        .replaceAll(match -> {
          var name = match.group(1).toLowerCase(Locale.ROOT);
          var value =
              arguments.get(
                  name.equals("host") && arguments.containsKey(SystemLabels.ARGUMENT)
                      ? SystemLabels.ARGUMENT
                      : name);
          return Matcher.quoteReplacement(
              value == null ? match.group() : inflect(value, match.group(1), match.group(2)));
        });
  }

  private static String inflect(String value, String name, @Nullable String noun) {
    if (noun != null) {
      return value + " " + noun + (value.equals("1") ? "" : "s");
    }
    return Character.isUpperCase(name.charAt(0)) && !value.isEmpty()
        ? Character.toUpperCase(value.charAt(0)) + value.substring(1)
        : value;
  }
}
