package io.lumeo.agent;

import io.lumeo.commands.Command;
import io.lumeo.commands.CommandFailure;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.Commands;
import java.time.Duration;
import java.util.List;

/// Applies the host's default timeout to commands that have none, and reports each command to the
/// thread's heartbeat.
record DefaultDeadline(Commands commands, Duration deadline) implements Commands {
  @Override
  public String host() {
    return commands.host();
  }

  @Override
  public CommandResult run(Command command) throws CommandFailure, InterruptedException {
    var timed = withDeadline(command);
    Heartbeat.beginCommand(timed.deadline());
    try {
      return commands.run(timed);
    } finally {
      Heartbeat.endCommand();
    }
  }

  @Override
  public Commands ahead(List<Command> questions) throws CommandFailure, InterruptedException {
    var timed = questions.stream().map(this::withDeadline).toList();
    Heartbeat.beginCommand(
        timed.stream().map(Command::deadline).reduce(Duration.ZERO, Duration::plus));
    try {
      return new DefaultDeadline(commands.ahead(timed), deadline);
    } finally {
      Heartbeat.endCommand();
    }
  }

  private Command withDeadline(Command command) {
    return command.deadline().equals(Command.DEFAULT_DEADLINE) ? command.within(deadline) : command;
  }
}
