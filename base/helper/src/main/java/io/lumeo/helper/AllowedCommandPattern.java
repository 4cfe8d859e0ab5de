package io.lumeo.helper;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// A pattern for command lines that the helper may run:
///
/// ```
/// lvm lvremove {CONFIG} [-y]* {LV}+
/// ```
///
/// A literal matches itself. `{TYPE}` matches any argument of that type, `{TYPE}+` one or more.
/// Brackets contain alternatives of one or more arguments, repeated any number of times. Whole
/// arguments are matched left to right without backtracking, so patterns are easy to audit.
final class AllowedCommandPattern {
  /// Consumes arguments from an index and returns the next index, or -1 if they do not match.
  private interface ArgumentMatcher {
    int match(List<String> arguments, int from);
  }

  private final List<ArgumentMatcher> matchers = new ArrayList<>();

  /// @param types the pattern for each name in braces
  AllowedCommandPattern(String line, Map<String, Pattern> types) {
    var rest = line.strip();
    while (!rest.isEmpty()) {
      if (rest.startsWith("[")) {
        int end = rest.indexOf("]*");
        matchers.add(anyOf(rest.substring(1, end), types));
        rest = rest.substring(end + 2).strip();
      } else {
        int end = rest.indexOf(' ');
        var word = end < 0 ? rest : rest.substring(0, end);
        matchers.add(
            word.endsWith("}+")
                ? oneOrMore(word.substring(0, word.length() - 1), types)
                : one(word, types));
        rest = end < 0 ? "" : rest.substring(end).strip();
      }
    }
  }

  private static ArgumentMatcher one(String word, Map<String, Pattern> types) {
    if (!word.startsWith("{") || word.equals("{}")) {
      return (arguments, from) ->
          from < arguments.size() && arguments.get(from).equals(word) ? from + 1 : -1;
    }
    var type = types.get(word.substring(1, word.length() - 1));
    if (type == null) {
      throw new IllegalArgumentException("unknown type " + word);
    }
    return (arguments, from) ->
        from < arguments.size() && type.matcher(arguments.get(from)).matches() ? from + 1 : -1;
  }

  private static ArgumentMatcher oneOrMore(String word, Map<String, Pattern> types) {
    var one = one(word, types);
    return (arguments, from) -> {
      int at = one.match(arguments, from);
      for (int next = at; next >= 0; next = one.match(arguments, at)) {
        at = next;
      }
      return at;
    };
  }

  private static ArgumentMatcher anyOf(String choices, Map<String, Pattern> types) {
    var sequences = new ArrayList<List<ArgumentMatcher>>();
    for (var choice : choices.split("\\|", -1)) {
      sequences.add(
          List.of(choice.strip().split(" +")).stream().map(word -> one(word, types)).toList());
    }
    return (arguments, from) -> {
      int at = from;
      while (true) {
        int next = -1;
        for (int i = 0; i < sequences.size() && next < 0; i++) {
          next = sequence(sequences.get(i), arguments, at);
        }
        if (next < 0) {
          return at;
        }
        at = next;
      }
    };
  }

  private static int sequence(List<ArgumentMatcher> matchers, List<String> arguments, int from) {
    int at = from;
    for (var matcher : matchers) {
      at = matcher.match(arguments, at);
      if (at < 0) {
        return -1;
      }
    }
    return at;
  }

  boolean allows(List<String> arguments) {
    return sequence(matchers, arguments, 0) == arguments.size();
  }
}
