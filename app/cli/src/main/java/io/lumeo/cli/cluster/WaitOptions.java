package io.lumeo.cli.cluster;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of a command that waits for background work in the cluster.
final class WaitOptions extends ClusterOptions {
  @Option(
      names = "--no-wait",
      description = "Return immediately; the operation continues in the background.")
  boolean noWait;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      description = "Stop waiting after this time; the operation continues (default: never).")
  @Nullable Duration timeout;
}
