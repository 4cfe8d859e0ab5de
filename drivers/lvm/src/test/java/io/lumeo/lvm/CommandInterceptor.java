package io.lumeo.lvm;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;

/// Runs an action just before any command that contains a given argument.
public record CommandInterceptor(CommandRunner commands, String word, Runnable event)
    implements CommandRunner {

  @Override
  public String host() {
    return commands.host();
  }

  @Override
  public CommandResult run(HostCommand command) throws HostCommandException, InterruptedException {
    if (command.arguments().contains(word)) {
      event.run();
    }
    return commands.run(command);
  }
}
