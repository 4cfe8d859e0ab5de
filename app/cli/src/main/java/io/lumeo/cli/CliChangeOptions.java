package io.lumeo.cli;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of a command that changes storage.

public class CliChangeOptions extends StorageSystemOptions {
  @Option(
      names = {"-n", "--dry-run"},
      description = "Print the plan without applying it; -o wide shows every step.")
  boolean dryRun;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      defaultValue = "1s",
      description = "Wait this long if the object is in use or locked (default: 1s).")
  Duration busyTimeout = Duration.ZERO;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      description = "Cancel after this time; a running step finishes first (default: never).")
  @Nullable Duration timeout;

  /// Called by picocli.
  public CliChangeOptions() {}

  boolean isConfirmed() {
    return false;
  }

  @Override
  public boolean isDryRun() {
    return dryRun;
  }
}
