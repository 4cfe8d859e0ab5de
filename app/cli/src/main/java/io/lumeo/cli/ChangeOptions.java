package io.lumeo.cli;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of a command that changes storage.

public class ChangeOptions extends SystemOptions {
  @Option(
      names = {"-n", "--dry-run"},
      description = "Say what would be done, and do nothing; with -o wide always step by step.")
  boolean dryRun;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      defaultValue = "1s",
      description =
          "Wait for so long while it is in use, or somebody else is changing it (default: 1s, as others look"
              + " at devices for a moment).")
  Duration patience = Duration.ZERO;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      description =
          "Stop between two steps after so long, as Ctrl-C does: what was done is taken back, or left"
              + " to be finished (default: never).")
  @Nullable Duration timeout;

  /// Made by picocli, which then fills it.
  public ChangeOptions() {}

  boolean isConfirmed() {
    return false;
  }

  @Override
  public boolean isDryRun() {
    return dryRun;
  }
}
