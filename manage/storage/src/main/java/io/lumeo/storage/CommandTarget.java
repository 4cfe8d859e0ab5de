package io.lumeo.storage;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// What a command line needs to reach one system from any folder. A driver writes its commands
/// without knowing that.
///
/// @param options by which a command of Lumeo's finds the system
/// @param shell how any other program is run on the system's host
public record CommandTarget(List<String> options, HostShell shell) {
  /// Any command in backticks, or one of Lumeo's in single quotes.
  private static final Pattern QUOTED = Pattern.compile("`[^`]+`|'lumeo [^']+'");

  public CommandTarget {
    options = List.copyOf(options);
  }

  /// The line to paste for a command.
  public String line(String command) {
    return command.startsWith("lumeo ") ? followedBy(command, options) : shell.line(command);
  }

  /// The reason of a health, with the [#line] of each command that it quotes.
  public String reasonOf(Health health) {
    return health.isOk()
        ? health.reason()
        : QUOTED
            .matcher(health.reason())
            .replaceAll(found -> {
              var text = found.group();
              var quote = text.substring(0, 1);
              return Matcher.quoteReplacement(
                  quote + line(text.substring(1, text.length() - 1)) + quote);
            });
  }

  static String followedBy(String text, List<String> options) {
    return Stream.concat(Stream.of(text), options.stream().map(Words::quoted))
        .collect(Collectors.joining(" "));
  }
}
