package io.lumeo.agent.monitoring;

import io.lumeo.alerts.channel.ProgramRunner;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/// Runs the programs of command channels through the usual command runner.
record NotificationChannelProgramRunner(CommandRunner commands) implements ProgramRunner {
  private static final int OUTPUT_LIMIT_BYTES = 64 << 10;

  @Override
  public ExitResult run(List<String> arguments, byte[] input, Duration deadline)
      throws IOException {
    try {
      var result =
          commands.run(
              HostCommand.of(arguments)
                  .withTimeout(deadline)
                  .withOutputLimit(OUTPUT_LIMIT_BYTES)
                  .withInput(new String(input, StandardCharsets.UTF_8)));
      return new ExitResult(result.exitCode(), result.stderr());
    } catch (HostCommandException e) {
      throw new IOException(e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(
          "notification command %s was interrupted".formatted(arguments.getFirst()), e);
    }
  }
}
