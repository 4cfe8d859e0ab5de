package io.lumeo.commands;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Wraps a command that this process cannot kill, because it is remote or privileged: `timeout`
/// enforces the deadline, `env` sets the environment and `sudo` gives the rights.
///
/// ```
/// sudo -n -- env -i LC_ALL=C … timeout -k 2 60 lvm lvs
/// ```
record RemoteCommandTimeoutWrapper(HostCommand command, boolean sudo) {
  private static final int KILL_AFTER_SECONDS = 2;
  private static final int TIMED_OUT = 124;
  private static final int NOT_EXECUTABLE = 126;
  private static final int NOT_FOUND = 127;
  private static final int KILLED = 137;

  /// Extra wait on this side: a command killed in time counts as timed out, one still running as
  /// stuck. Longer than it takes to detect a dead connection.
  private static final Duration GRACE = Duration.ofSeconds(20);

  RemoteCommandTimeoutWrapper {
    if (command.program().contains("=") || command.program().startsWith("-")) {
      throw new IllegalArgumentException("invalid program name: " + command.program());
    }
  }

  List<String> arguments() {
    var all = new ArrayList<String>();
    if (sudo) {
      all.addAll(List.of("sudo", "-n", "--"));
    }
    all.addAll(List.of("env", "-i"));
    command.effectiveEnvironment().forEach((name, value) -> all.add(name + "=" + value));
    all.addAll(
        List.of("timeout", "-k", String.valueOf(KILL_AFTER_SECONDS), String.valueOf(seconds())));
    all.addAll(command.arguments());
    return all;
  }

  /// The timeout in whole seconds, rounded up; older versions of `timeout` accept no fractions.
  private long seconds() {
    return command.timeout().plusNanos(999_999_999).toSeconds();
  }

  Duration outerTimeout() {
    return Duration.ofSeconds(seconds()).plus(GRACE);
  }

  /// Runs the wrapped command. A timeout here means that `timeout` could not kill it, so it is
  /// stuck in the kernel.
  CommandResult run(ProcessRunner run, ProcessBuilder builder)
      throws HostCommandException, InterruptedException {
    try {
      return run.run(builder);
    } catch (HostCommandException.TimedOut stillRunning) {
      throw new HostCommandException.Stuck(
          ("%s on %s timed out after %d s and cannot be killed; check for a suspended or"
                  + " missing device before changing anything on that host")
              .formatted(command.toShortString(), run.host(), seconds()));
    }
  }

  /// Separates failures of `timeout`, `env` and `sudo` from the command's.
  CommandResult interpret(CommandResult result, String host) throws HostCommandException {
    boolean overdue = result.duration().compareTo(Duration.ofSeconds(seconds())) >= 0;
    if (overdue && (result.exitCode() == TIMED_OUT || result.exitCode() == KILLED)) {
      throw new HostCommandException.TimedOut(
          "%s on %s timed out after %d s; check its effects before retrying"
              .formatted(command.toShortString(), host, seconds()));
    }
    if (isNotStarted(result)) {
      throw new HostCommandException.NotStarted(
          "%s could not be started on %s: %s"
              .formatted(command.toShortString(), host, result.errorLine()));
    }
    return result;
  }

  private boolean isNotStarted(CommandResult result) {
    var stderr = result.stderr();
    return switch (result.exitCode()) {
      case NOT_FOUND, NOT_EXECUTABLE ->
          stderr.contains("timeout: ")
              || stderr.contains("env: ")
              || (sudo && stderr.contains("sudo: "));
      case 1 -> sudo && stderr.startsWith("sudo: ");
      default -> false;
    };
  }
}
