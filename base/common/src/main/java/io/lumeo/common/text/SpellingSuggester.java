package io.lumeo.common.text;

import java.util.Collection;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;

/// Suggests corrections for mistyped names.
public final class SpellingSuggester {
  private SpellingSuggester() {}

  /// The closest of `known` to `word`, if any is near enough.
  public static Optional<String> suggest(String word, Collection<String> known) {
    var limit = Math.max(1, word.length() / 3);
    var best = Optional.<String>empty();
    var normalized = normalize(word);
    for (var candidate : known) {
      var other = normalize(candidate);
      if (Math.abs(normalized.length() - other.length()) > limit) {
        continue; // a lower bound of the distance, which is expensive for long input
      }
      var distance = distance(normalized, other);
      if (distance <= limit) {
        limit = distance - 1;
        best = Optional.of(candidate);
      }
    }
    return best;
  }

  /// Ignores case and separators, the most common errors.
  private static String normalize(String word) {
    return word.toLowerCase(Locale.ROOT).replaceAll("[-_ ]", "");
  }

  /// The Levenshtein distance, with a swap of adjacent characters as one edit.
  private static int distance(String a, String b) {
    var beforeLast = new int[b.length() + 1];
    var last = IntStream.rangeClosed(0, b.length()).toArray();
    for (int i = 1; i <= a.length(); i++) {
      var row = new int[b.length() + 1];
      row[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        int replace = last[j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        row[j] = Math.min(replace, Math.min(last[j], row[j - 1]) + 1);
        if (i > 1
            && j > 1
            && a.charAt(i - 1) == b.charAt(j - 2)
            && a.charAt(i - 2) == b.charAt(j - 1)) {
          row[j] = Math.min(row[j], beforeLast[j - 2] + 1);
        }
      }
      beforeLast = last;
      last = row;
    }
    return last[b.length()];
  }
}
