package io.lumeo.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/// What picocli's annotations say about the arguments of one command, as one line of text.
/// [SyntaxWriter] writes such lines, and [QuickParser] parses by them.
///
/// @param entry the name of the command's [Entry]
/// @param method of the entry's object that is the command; `call` if the object is
/// @param arguments those that [QuickParser] can take; the positional ones in their order
record Syntax(String entry, String method, List<Argument> arguments) {
  private static final String BETWEEN_ARGUMENTS = "\t";
  private static final String BETWEEN_PARTS = "|";

  /// An option or a positional parameter.
  ///
  /// @param names of an option; none for a positional parameter
  /// @param target where the value goes: the index of the method's parameter, or a field of the
  ///   entry's object; then the fields of mixins that lead on from there
  /// @param defaultValue as it would be typed; null if the target is left as it is
  record Argument(
      List<String> names, List<String> target, boolean required, @Nullable String defaultValue) {

    private String text() {
      var text =
          String.join(
              BETWEEN_PARTS,
              String.join(" ", names),
              String.join(" ", target),
              Boolean.toString(required));
      return defaultValue == null ? text : text + BETWEEN_PARTS + defaultValue;
    }

    private static Argument parse(String text) {
      var parts = text.split("\\" + BETWEEN_PARTS, 4);
      return new Argument(
          parts[0].isEmpty() ? List.of() : List.of(parts[0].split(" ")),
          List.of(parts[1].split(" ")),
          Boolean.parseBoolean(parts[2]),
          parts.length > 3 ? parts[3] : null);
    }
  }

  /// Its line, which begins with a line break.
  ///
  /// @param command as it is typed: `volume list`
  String line(String command) {
    var line = new StringJoiner(BETWEEN_ARGUMENTS, "\n", "").add(command).add(entry).add(method);
    arguments.forEach(argument -> line.add(argument.text()));
    return line.toString();
  }

  /// Reads the line of one command, and none of the others.
  static Optional<Syntax> find(String lines, String command) {
    int start = lines.indexOf("\n" + command + BETWEEN_ARGUMENTS);
    if (start < 0) {
      return Optional.empty();
    }
    int end = lines.indexOf('\n', start + 1);
    var parts =
        lines.substring(start + 1, end < 0 ? lines.length() : end).split(BETWEEN_ARGUMENTS, -1);
    if (!parts[0].equals(command)) {
      return Optional.empty(); // the command that was asked for has a separator in it
    }
    var arguments = new ArrayList<Argument>();
    for (int i = 3; i < parts.length; i++) {
      arguments.add(Argument.parse(parts[i]));
    }
    return Optional.of(new Syntax(parts[1], parts[2], arguments));
  }
}
