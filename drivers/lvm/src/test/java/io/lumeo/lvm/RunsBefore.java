package io.lumeo.lvm;

import io.lumeo.commands.Command;
import io.lumeo.commands.CommandFailure;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.Commands;

/// Runs an action just before any command that contains a given argument.
public record RunsBefore(Commands commands, String word, Runnable event) implements Commands {

  @Override
  public String host() {
    return commands.host();
  }

  @Override
  public CommandResult run(Command command) throws CommandFailure, InterruptedException {
    if (command.arguments().contains(word)) {
      event.run();
    }
    return commands.run(command);
  }
}
