package io.lumeo.cli.cluster;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of a command whose work goes on in the cluster.
final class WaitOptions extends ClusterOptions {
  @Option(
      names = "--no-wait",
      description = "Return at once; the work goes on, as it does after Ctrl-C.")
  boolean noWait;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      description = "Give up waiting after so long; the work goes on (default: never).")
  @Nullable Duration timeout;
}
