package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Listing;
import io.lumeo.configuration.syntax.Mask;
import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Values;
import io.lumeo.configuration.syntax.Words;
import java.time.Duration;
import java.util.List;

/// An external command run around an operation, never through a shell.
public record Hook(List<String> command, Duration deadline) {
  static final Section<Hook> SECTION =
      Section.of(Hook.class, "hook", "An external command")
          .required(
              "command",
              Listing.atLeastOne(Scalars.ARGUMENT),
              "the program's absolute path and its arguments; no shell is used")
          .defaulting("deadline", Scalars.duration("1s", "1d"), "30s", "the command timeout")
          .checked(Hook::checkCommand);

  /// A bare program name depends on who starts the agent, and arguments are visible to all users.
  private static void checkCommand(Values values) {
    var command = values.list("command", String.class);
    for (int i = 0; i < command.size(); i++) {
      var word = command.get(i);
      var path = values.path("command[%d]".formatted(i));
      if (i == 0 && !word.startsWith("/")) {
        values
            .reading()
            .mistake(
                values.place("command"),
                path,
                "'%s' is not an absolute path".formatted(Words.shown(word)));
      } else if (i > 0 && Mask.holdsSecret(word)) {
        values
            .reading()
            .mistake(
                values.place("command"),
                path,
                "appears to contain a secret, which would be visible in the process list;"
                    + " have the command read it from a file");
      }
    }
  }
}
