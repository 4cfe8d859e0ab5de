package io.lumeo.commands;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Quotes an argument vector for a POSIX shell. `ssh` always passes its command to the remote
/// user's shell; only this class deals with that.
final class ShellQuoter {
  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_@%+:,./=-]+");

  private ShellQuoter() {}

  /// Builds a command line. Each argument is single-quoted; an embedded single quote is
  /// double-quoted.
  static String commandLine(List<String> arguments) {
    return arguments.stream().map(ShellQuoter::quote).collect(Collectors.joining(" "));
  }

  /// A script that runs commands in sequence. After each it prints the marker and the exit status
  /// on both outputs.
  ///
  /// @param marker letters, digits and dashes
  static String script(List<List<String>> commands, String marker) {
    var prelude =
        "_ended() { printf '\\n%1$s %%d\\n' $1; printf '\\n%1$s %%d\\n' $1 >&2; }; "
            .formatted(marker);
    return commands.stream()
        .map(command -> commandLine(command) + "; _ended $?")
        .collect(Collectors.joining("; ", prelude, ""));
  }

  private static String quote(String argument) {
    return "'" + argument.replace("'", "'\"'\"'") + "'";
  }

  /// Quotes one argument only if necessary.
  static String quoteIfNeeded(String argument) {
    return PLAIN.matcher(argument).matches() ? argument : quote(argument);
  }
}
