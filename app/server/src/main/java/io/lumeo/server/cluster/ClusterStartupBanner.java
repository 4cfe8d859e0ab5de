package io.lumeo.server.cluster;

import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.nbd.SocketAddressFormatter;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.server.LumeoServer;
import io.lumeo.server.ServerOptions;
import io.lumeo.service.server.CommandSuggestionService;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/// The start-up output of `lumeo cluster up`: the nodes, their addresses, and commands to try.
///
/// @param directory as the user wrote it
record ClusterStartupBanner(
    LocalCluster cluster, NodeProcessSupervisor nodes, LumeoServer server, Path directory) {

  String text(boolean isNew, Optional<VolumeInfo> volume, Duration restartAfter) {
    return """
    %s in %s.

    %s
    %s%s%sLOGS   %s

    Try next, in another terminal:
      %s
      %s

    Then kill -9 any one of these processes, and watch. It is started again after %s.
    Ctrl-C stops all of them.
    """
        .formatted(
            isNew ? "Created a cluster" : "Started the cluster",
            directory,
            processes(),
            nbd(volume),
            s3(),
            web(),
            directory.resolve(nodes.logDirectory().getFileName()),
            command(RemedyAction.SHOW_CLUSTER.of()),
            command(
                volume
                    .map(it ->
                        CommandSuggestionService.mount(it.name(), it.name(), it.mappedBytes() == 0))
                    .orElse(RemedyAction.CREATE_VOLUME.of(ServerOptions.FIRST_VOLUME, "10G"))),
            UnitFormat.format(restartAfter));
  }

  private String processes() {
    var row = "%-12s%8s  %s\n";
    var table = new StringBuilder(String.format(Locale.ROOT, row, "NODE", "PID", "ADDRESS"));
    for (var node : cluster.nodes()) {
      table.append(String.format(Locale.ROOT, row, node.id(), nodes.pid(node), node.endpoint()));
    }
    return table.toString();
  }

  /// By its UUID, a client that reconnects cannot reach another volume.
  private String nbd(Optional<VolumeInfo> volume) {
    var export = volume.map(VolumeInfo::uuid).orElse("NAME");
    var lines =
        new StringBuilder(
            "NBD    %s  (%sany running gateway)\n"
                .formatted(
                    LocalCluster.nbdUri(cluster.directory().nbdSocket(), export),
                    volume.map(it -> it.name() + ", on ").orElse("")));
    for (var socket : cluster.nbdSockets().values()) {
      lines.append("       ").append(LocalCluster.nbdUri(socket, export)).append('\n');
    }
    return lines.toString();
  }

  private String s3() {
    return cluster.s3Urls().stream()
        .map(url ->
            "S3     %s  (needs a key: %s)\n"
                .formatted(url, command(RemedyAction.CREATE_ACCESS_KEY.of("demo"))))
        .collect(Collectors.joining());
  }

  /// Another terminal may have another working directory.
  private String command(Remedy remedy) {
    return remedy
        .withOptions(List.of("--dir", directory.toAbsolutePath().normalize().toString()))
        .command();
  }

  private String web() {
    var origin = "http://" + SocketAddressFormatter.format(server.restAddress());
    return server
        .initialLoginLink()
        .map(link ->
            "WEB    %s%s  (one-time login link, valid for ten minutes)\n".formatted(origin, link))
        .orElse("WEB    %s/\n".formatted(origin));
  }
}
