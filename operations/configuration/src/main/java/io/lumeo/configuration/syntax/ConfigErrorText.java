package io.lumeo.configuration.syntax;

import io.lumeo.common.text.SpellingSuggester;
import java.util.Collection;
import java.util.Optional;

/// Text for error messages: spelling suggestions, and safe quoting of untrusted input.
public final class ConfigErrorText {
  private static final int MAX_DISPLAY_LENGTH = 60;
  private static final int MAX_LISTED_NAMES = 100;

  private ConfigErrorText() {}

  /// `; did you mean 'x'?`, if one of `known` is close.
  static Optional<String> didYouMean(String word, Collection<String> known) {
    return SpellingSuggester.suggest(word, known).map("; did you mean '%s'?"::formatted);
  }

  /// Returns a spelling suggestion, or else the list of valid names.
  public static String suggestion(String word, Collection<String> known) {
    boolean isListed = !known.isEmpty() && known.size() <= MAX_LISTED_NAMES;
    return didYouMean(word, known)
        .orElseGet(() -> isListed ? "; expected one of: " + String.join(", ", known) : "");
  }

  /// Makes text safe to show: one line, shortened, without control characters or URL secrets.
  public static String sanitize(String written) {
    var text = withoutSecrets(written);
    var shown = new StringBuilder();
    text.codePoints()
        .limit(MAX_DISPLAY_LENGTH)
        .forEach(c -> {
          var type = Character.getType(c);
          var harmless =
              !Character.isISOControl(c)
                  && type != Character.FORMAT
                  && type != Character.LINE_SEPARATOR
                  && type != Character.PARAGRAPH_SEPARATOR
                  && type != Character.SURROGATE;
          shown.appendCodePoint(harmless ? c : '\uFFFD');
        });
    return text.codePointCount(0, text.length()) > MAX_DISPLAY_LENGTH
        ? shown.append('…').toString()
        : shown.toString();
  }

  /// Whether [#sanitize] hides a part of it.
  static boolean mayHoldSecret(String text) {
    return !withoutSecrets(text).equals(text);
  }

  /// Keeps only a URL's scheme and host, since a webhook's secret is its path. The text is invalid
  /// or misplaced, so no parser can find where its password ends.
  private static String withoutSecrets(String text) {
    int scheme = text.indexOf("://");
    int at = text.lastIndexOf('@');
    if (scheme < 0) {
      return at > 0 && text.lastIndexOf(':', at) >= 0 ? "***" + text.substring(at) : text;
    }
    int authority = scheme + "://".length();
    var rest = at < authority ? text.substring(authority) : "***" + text.substring(at);
    return text.substring(0, authority) + rest.replaceFirst("(?s)([/?#]).+", "$1***");
  }
}
