package io.lumeo.lvm;

import io.lumeo.commands.Command;
import io.lumeo.commands.CommandFailure;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.Commands;
import io.lumeo.storage.StorageFailure;
import java.util.List;
import java.util.regex.Pattern;

/// Runs a host's commands, mapping their errors to [StorageFailure].
public record HostCommands(Commands commands) {
  private static final Pattern SUDO_REFUSES =
      Pattern.compile("sudo: .*password|not in the sudoers file|is not allowed to ");

  /// Runs a command and returns its result regardless of the exit status.
  ///
  /// @throws StorageFailure if the command cannot start, times out or is interrupted, or the host
  ///     is unreachable
  public CommandResult run(Command command) throws StorageFailure {
    return call(command.toString(), () -> commands.run(command));
  }

  /// Returns a runner with these commands prefetched; see [Commands#ahead].
  ///
  /// @throws StorageFailure if the batch cannot be run
  public HostCommands ahead(List<Command> batch) throws StorageFailure {
    return call("inventory scan", () -> new HostCommands(commands.ahead(batch)));
  }

  private interface Call<T> {
    T make() throws CommandFailure, InterruptedException;
  }

  private <T> T call(String what, Call<T> call) throws StorageFailure {
    try {
      return call.make();
    } catch (CommandFailure e) {
      throw switch (e) {
        case CommandFailure.NotStarted _ when SUDO_REFUSES.matcher(message(e)).find() ->
            new StorageFailure.Denied(
                message(e) + "; allow sudo to run env on that host without a password, or run as root");
        case CommandFailure.NotStarted notStarted ->
            new StorageFailure.CommandFailed(message(e), notStarted);
        case CommandFailure.TimedOut _, CommandFailure.Stuck _ ->
            new StorageFailure.TimedOut(message(e));
        case CommandFailure.Unreachable unreachable ->
            new StorageFailure.Unreachable(message(e), unreachable);
      };
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StorageFailure.Cancelled(
          "%s on %s was interrupted".formatted(what, commands.host()));
    }
  }

  /// Runs a command and returns its standard output.
  ///
  /// @throws StorageFailure if the command cannot run, exits with a non-zero status or exceeds its
  ///     output limit
  public String expectSuccess(Command command) throws StorageFailure {
    var result = run(command);
    if (!result.succeeded()) {
      throw failed(command, result);
    }
    if (result.truncated()) {
      throw new StorageFailure.CommandFailed(
          "%s on %s wrote more than %d bytes"
              .formatted(command.program(), commands.host(), command.outputLimitBytes()));
    }
    return result.stdout();
  }

  /// The failure for a command that exited with an error status.
  public StorageFailure failed(Command command, CommandResult result) {
    return new StorageFailure.CommandFailed(
        "%s on %s exited with status %d: %s"
            .formatted(command.inShort(), commands.host(), result.exit(), result.complaint()));
  }

  private static String message(CommandFailure failure) {
    return String.valueOf(failure.getMessage());
  }

  /// The host, for messages.
  public String host() {
    return commands.host();
  }
}
