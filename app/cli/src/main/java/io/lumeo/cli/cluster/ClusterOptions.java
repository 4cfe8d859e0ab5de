package io.lumeo.cli.cluster;

import io.lumeo.cli.CliHostOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.cluster.SelectedCluster;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that choose a cluster.
class ClusterOptions extends CliHostOptions {
  @Option(
      names = "--credentials",
      paramLabel = "DIR",
      description = "Administrator credentials directory, for a cluster that is not configured.")
  @Nullable Path credentials;

  /// Formats a suggested command with the options that select this cluster.
  ///
  /// @param arguments the unquoted arguments after `lumeo`
  String command(String... arguments) {
    var all = new ArrayList<>(List.of(arguments));
    all.addAll(selector().hostArguments(""));
    selector()
        .directory()
        .ifPresent(directory -> all.addAll(List.of("--dir", directory.toString())));
    if (credentials != null) {
      all.addAll(List.of("--credentials", credentials.toString()));
    }
    return all.stream().map(HumanFormat::shellQuote).collect(Collectors.joining(" ", "lumeo ", ""));
  }

  SelectedCluster cluster(CliSession session, boolean yes) throws IOException {
    return SelectedCluster.of(session.context(this, yes), credentials);
  }

  SelectedCluster cluster(CliSession session, boolean yes, StorageAddress address)
      throws IOException {
    return SelectedCluster.of(session.context(this, yes), credentials, address);
  }
}
