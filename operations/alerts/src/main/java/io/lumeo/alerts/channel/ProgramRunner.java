package io.lumeo.alerts.channel;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Runs a program of this machine, never a shell.
public interface ProgramRunner {

  /// The result of a program.
  ///
  /// @param exit its exit status
  /// @param stderr its standard error, possibly truncated
  record ExitResult(int exit, String stderr) {}

  /// Runs `arguments` with `input` on its standard input.
  ///
  /// @throws IOException if it cannot be started or does not end within `deadline`; it is then
  ///   killed
  ExitResult run(List<String> arguments, byte[] input, Duration deadline) throws IOException;
}
