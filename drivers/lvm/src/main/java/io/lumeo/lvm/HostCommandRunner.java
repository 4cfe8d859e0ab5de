package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import java.util.List;
import java.util.regex.Pattern;

/// Runs a host's commands, mapping their errors to [StorageException].
public record HostCommandRunner(CommandRunner commands) {
  private static final Pattern SUDO_DENIED =
      Pattern.compile("sudo: .*password|not in the sudoers file|is not allowed to ");

  /// Runs a command and returns its result regardless of the exit status.
  ///
  /// @throws StorageException if the command cannot start, times out or is interrupted, or the host
  ///   is unreachable
  public CommandResult run(HostCommand command) throws StorageException {
    return call(command.toString(), () -> commands.run(command));
  }

  /// Returns a runner with these commands prefetched; see [CommandRunner#prefetch].
  public HostCommandRunner prefetch(List<HostCommand> batch) throws StorageException {
    return call("inventory scan", () -> new HostCommandRunner(commands.prefetch(batch)));
  }

  private interface Call<T> {
    T execute() throws HostCommandException, InterruptedException;
  }

  private <T> T call(String description, Call<T> call) throws StorageException {
    try {
      return call.execute();
    } catch (HostCommandException e) {
      throw switch (e) {
        case HostCommandException.NotStarted _ when SUDO_DENIED.matcher(message(e)).find() ->
            new StorageException.Denied(
                message(e)
                    + "; allow sudo to run env on that host without a password, or run as root");
        case HostCommandException.NotStarted notStarted ->
            new StorageException.CommandFailed(message(e), notStarted);
        case HostCommandException.TimedOut _, HostCommandException.Stuck _ ->
            new StorageException.TimedOut(message(e));
        case HostCommandException.Unreachable unreachable ->
            new StorageException.Unavailable(message(e), unreachable);
      };
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StorageException.Cancelled(
          "%s on %s was interrupted".formatted(description, commands.host()));
    }
  }

  /// Runs a command and returns its standard output.
  ///
  /// @throws StorageException if the command cannot run, exits with a non-zero status or exceeds
  ///   its output limit
  public String expectSuccess(HostCommand command) throws StorageException {
    var result = run(command);
    if (!result.succeeded()) {
      throw toFailure(command, result);
    }
    if (result.truncated()) {
      throw new StorageException.CommandFailed(
          "command %s on %s wrote more than %d bytes of output"
              .formatted(command.program(), commands.host(), command.outputLimitBytes()));
    }
    return result.stdout();
  }

  /// The failure for a command that exited with an error status.
  public StorageException toFailure(HostCommand command, CommandResult result) {
    return new StorageException.CommandFailed(
        "%s on %s exited with status %d: %s"
            .formatted(
                command.toShortString(), commands.host(), result.exitCode(), result.errorLine()));
  }

  private static String message(HostCommandException failure) {
    return String.valueOf(failure.getMessage());
  }

  /// The host, for messages.
  public String host() {
    return commands.host();
  }
}
