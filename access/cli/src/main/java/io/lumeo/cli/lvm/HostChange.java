package io.lumeo.cli.lvm;

import io.lumeo.cli.DurationOption;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of a command that changes a host.
class HostChange extends HostOptions {
  @Option(
      names = {"-n", "--dry-run"},
      description = "Print the plan, command by command, and do nothing.")
  boolean dryRun;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = DurationOption.class,
      defaultValue = "1s",
      description =
          "Wait for so long while it is in use, or somebody else is changing it (default: 1s, as others look"
              + " at devices for a moment).")
  Duration patience = Duration.ZERO;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = DurationOption.class,
      description =
          "Stop between two steps after so long, as Ctrl-C does: what was done is taken back, or left"
              + " to be finished (default: never).")
  @Nullable Duration timeout;
}
