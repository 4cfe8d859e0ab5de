package io.lumeo.cli.cluster;

import io.lumeo.cli.CliHostOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.service.cluster.SelectedCluster;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that choose a cluster.
class ClusterOptions extends CliHostOptions {
  @Option(
      names = "--credentials",
      paramLabel = "DIR",
      description = "Administrator credentials directory, for a cluster that is not configured.")
  @Nullable Path credentials;

  @Override
  public List<String> commandOptions() {
    var all = new ArrayList<>(super.commandOptions());
    if (credentials != null) {
      all.addAll(List.of("--credentials", credentials.toString()));
    }
    return all;
  }

  SelectedCluster cluster(CliSession session, boolean yes) throws IOException {
    return SelectedCluster.of(session.context(this, yes), credentials);
  }

  SelectedCluster cluster(CliSession session, boolean yes, StorageAddress address)
      throws IOException {
    return SelectedCluster.of(session.context(this, yes), credentials, address);
  }
}
