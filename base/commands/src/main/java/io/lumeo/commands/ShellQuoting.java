package io.lumeo.commands;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Quotes an argument vector for a POSIX shell. `ssh` always passes its command to the remote
/// user's shell; only this class deals with that.
final class ShellQuoting {
  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_@%+:,./=-]+");

  private ShellQuoting() {}

  /// Builds a command line. Each argument is single-quoted; an embedded single quote is
  /// double-quoted.
  static String line(List<String> arguments) {
    return arguments.stream().map(ShellQuoting::word).collect(Collectors.joining(" "));
  }

  /// A script that runs commands in sequence. After each it prints the marker and the exit status
  /// on both outputs.
  ///
  /// @param mark letters, digits and dashes
  static String script(List<List<String>> commands, String mark) {
    var tell =
        "_ended() { printf '\\n%1$s %%d\\n' $1; printf '\\n%1$s %%d\\n' $1 >&2; }; "
            .formatted(mark);
    return commands.stream()
        .map(command -> line(command) + "; _ended $?")
        .collect(Collectors.joining("; ", tell, ""));
  }

  private static String word(String argument) {
    return "'" + argument.replace("'", "'\"'\"'") + "'";
  }

  /// Quotes one argument only if necessary.
  static String readable(String argument) {
    return PLAIN.matcher(argument).matches() ? argument : word(argument);
  }
}
