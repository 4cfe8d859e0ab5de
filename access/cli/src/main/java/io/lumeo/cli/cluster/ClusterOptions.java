package io.lumeo.cli.cluster;

import io.lumeo.cli.HostOptions;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that choose a cluster.
class ClusterOptions extends HostOptions {
  @Option(
      names = "--credentials",
      paramLabel = "DIR",
      description = "An administrator's folder, for a cluster that no configuration names.")
  @Nullable Path credentials;
}
