package io.lumeo.configuration;

import io.lumeo.storage.Slips;
import java.util.Collection;

/// Words in messages: what was probably meant, and how a stranger's text is shown.
final class Words {
  private static final int SHOWN_CHARACTERS = 60;
  private static final int LISTED_NAMES = 100;

  private Words() {}

  /// `; did you mean 'x'?`, or which there are.
  static String suggestion(String word, Collection<String> known) {
    return Slips.meant(word, known)
        .map("; did you mean '%s'?"::formatted)
        .orElseGet(() ->
            known.isEmpty() || known.size() > LISTED_NAMES
                ? ""
                : "; there are: " + String.join(", ", known));
  }

  /// On one line, not too long, without anything a terminal would obey.
  static String shown(String text) {
    var shown = new StringBuilder();
    text.codePoints()
        .limit(SHOWN_CHARACTERS)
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
    return text.codePointCount(0, text.length()) > SHOWN_CHARACTERS
        ? shown.append('…').toString()
        : shown.toString();
  }
}
