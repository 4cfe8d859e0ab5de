package io.lumeo.agent;

import io.lumeo.audit.Executed;
import io.lumeo.commands.Command;
import io.lumeo.commands.CommandFailure;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.Commands;
import io.lumeo.storage.Plan;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/// Captures the commands run during a change, so that the audit log holds what was executed and not
/// what was planned.
///
/// Safe for use by several threads: each captures only its own commands.
public final class CommandRecorder implements Commands {
  private static final ScopedValue<Transcript> TRANSCRIPT = ScopedValue.newInstance();

  private final Commands commands;
  private final TimeSource time;

  /// A list of captured commands.
  ///
  /// @param wanted selects commands by their arguments
  record Transcript(Predicate<List<String>> wanted, List<Executed> lines) {
    /// Captures the commands of a plan and of its undo steps.
    static Transcript of(Plan plan) {
      return new Transcript(
          arguments ->
              plan.steps().stream()
                  .anyMatch(
                      step -> arguments.equals(step.arguments()) || arguments.equals(step.undo())),
          new CopyOnWriteArrayList<>());
    }
  }

  /// Wraps the commands of a host.
  public CommandRecorder(Commands commands, TimeSource time) {
    this.commands = commands;
    this.time = time;
  }

  /// Runs an action and captures its commands in `transcript`.
  static <T, X extends Throwable> T during(Transcript transcript, ScopedValue.CallableOp<T, X> work)
      throws X {
    return ScopedValue.where(TRANSCRIPT, transcript).call(work);
  }

  @Override
  public String host() {
    return commands.host();
  }

  @Override
  public Commands ahead(List<Command> questions) throws CommandFailure, InterruptedException {
    return new CommandRecorder(commands.ahead(questions), time);
  }

  @Override
  public CommandResult run(Command command) throws CommandFailure, InterruptedException {
    if (!TRANSCRIPT.isBound() || !TRANSCRIPT.get().wanted().test(command.arguments())) {
      return commands.run(command);
    }
    var began = time.nanos();
    var exit = -1;
    try {
      var result = commands.run(command);
      exit = result.exit();
      return result;
    } finally {
      TRANSCRIPT
          .get()
          .lines()
          .add(new Executed(command.arguments(), exit, Duration.ofNanos(time.nanos() - began)));
    }
  }
}
