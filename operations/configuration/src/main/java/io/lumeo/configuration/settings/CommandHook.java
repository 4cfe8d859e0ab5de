package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigErrorText;
import io.lumeo.configuration.syntax.ConfigListType;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.configuration.syntax.SecretMasker;
import java.time.Duration;
import java.util.List;

/// An external command run around an operation, never through a shell.
public record CommandHook(List<String> command, Duration deadline) {
  static final ConfigSection<CommandHook> SECTION =
      ConfigSection.of(CommandHook.class, "hook", "An external command")
          .required(
              "command",
              ConfigListType.atLeastOne(ConfigScalarTypes.ARGUMENT),
              "the program's absolute path and its arguments; no shell is used")
          .withDefault(
              "deadline", ConfigScalarTypes.duration("1s", "1d"), "30s", "the command timeout")
          .withCheck(CommandHook::checkCommand);

  /// A bare program name depends on who starts the agent, and arguments are visible to all users.
  private static void checkCommand(ConfigValues values) {
    var command = values.list("command", String.class);
    for (int i = 0; i < command.size(); i++) {
      var argument = command.get(i);
      var path = values.path("command[%d]".formatted(i));
      if (i == 0 && !argument.startsWith("/")) {
        values
            .context()
            .addError(
                values.position("command"),
                path,
                "'%s' is not an absolute path".formatted(ConfigErrorText.sanitize(argument)));
      } else if (i > 0 && SecretMasker.containsSecret(argument)) {
        values
            .context()
            .addError(
                values.position("command"),
                path,
                "appears to contain a secret, which would be visible in the process list;"
                    + " have the command read it from a file");
      }
    }
  }
}
