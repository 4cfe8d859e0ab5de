package io.lumeo.agent;

import io.lumeo.commands.Command;
import io.lumeo.commands.CommandFailure;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.Commands;
import java.time.Duration;
import java.util.List;

/// Gives every command that asks for nothing else as long as the host's settings say, and lets it
/// be known that somebody waits for it.
record DefaultDeadline(Commands commands, Duration deadline) implements Commands {
  @Override
  public String host() {
    return commands.host();
  }

  @Override
  public CommandResult run(Command command) throws CommandFailure, InterruptedException {
    var patient = patient(command);
    Heartbeat.beginCommand(patient.deadline());
    try {
      return commands.run(patient);
    } finally {
      Heartbeat.endCommand();
    }
  }

  @Override
  public Commands ahead(List<Command> questions) throws CommandFailure, InterruptedException {
    var patient = questions.stream().map(this::patient).toList();
    Heartbeat.beginCommand(
        patient.stream().map(Command::deadline).reduce(Duration.ZERO, Duration::plus));
    try {
      return new DefaultDeadline(commands.ahead(patient), deadline);
    } finally {
      Heartbeat.endCommand();
    }
  }

  private Command patient(Command command) {
    return command.deadline().equals(Command.DEFAULT_DEADLINE) ? command.within(deadline) : command;
  }
}
