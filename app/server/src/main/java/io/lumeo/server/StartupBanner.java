package io.lumeo.server;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.ProgramInvocation;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.nbd.SocketAddressFormatter;
import io.lumeo.pools.ThinPoolView;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.server.CommandSuggestionService;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolume;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The start-up output of `lumeo up`: the pool, its addresses, and commands to try.
final class StartupBanner {
  private final LumeoServer server;
  private final Path directory;
  private final ProgramInvocation invocation = ProgramInvocation.current();

  /// @param directory as the user wrote it
  StartupBanner(LumeoServer server, Path directory) {
    this.server = server;
    this.directory = directory;
  }

  String text() throws IOException {
    var pool = server.volumes().pool();
    var volume = server.volumes().list().stream().filter(PoolNbdExports::isListed).findFirst();
    return pool(pool)
        + "\n"
        + nbd(volume)
        + "REST   http://%s/api/v1/systems  (token: %s)\n"
            .formatted(rest(), directory.resolve("token"))
        + console()
        + lowSpaceWarning(pool)
        + tcpWarning()
        + (volume.isPresent() ? tryNext(volume.get(), pool.readOnly()) : noVolumeHint())
        + "\nCtrl-C stops the server.";
  }

  /// Lists the addresses of a server that was started from a configuration.
  ///
  /// @param names the server's host names; the first replaces a wildcard address
  static String addresses(LumeoServer server, List<String> names) {
    var url =
        server
            .remoteAddress()
            .map(open ->
                open.getAddress().isAnyLocalAddress() && !names.isEmpty()
                    ? "https://%s:%d".formatted(names.getFirst(), open.getPort())
                    : "https://" + SocketAddressFormatter.format(open))
            .orElseGet(() -> "http://" + SocketAddressFormatter.format(server.restAddress()));
    var lines = new ArrayList<>(List.of("the console and the API: " + url));
    server
        .initialLoginLink()
        .ifPresent(link -> lines.add("one-time login link, valid for ten minutes: " + url + link));
    server.nbdSocket().ifPresent(socket -> lines.add("volumes over NBD: " + socket));
    server
        .nbdAddress()
        .ifPresent(
            address -> lines.add("volumes over NBD: " + SocketAddressFormatter.format(address)));
    return String.join("\n", lines);
  }

  private String pool(ThinPoolView pool) {
    var size = ByteSize.format(pool.dataSizeBytes());
    var summary =
        server.createdPool()
            ? "Created a pool of %s (%s) with %s blocks in %s.\n"
                .formatted(
                    size,
                    pool.reserveSpace() ? "reserved" : "sparse",
                    ByteSize.format(pool.dataBlockSizeBytes()),
                    location())
            : "Opened the pool in %s: %s of %s used, %s, %s.\n"
                .formatted(
                    location(),
                    ByteSize.format(pool.dataUsedBytes()),
                    size,
                    HumanFormat.count(pool.volumeCount(), "volume"),
                    HumanFormat.count(pool.snapshotCount(), "snapshot"));
    return pool.readOnly()
        ? summary + "The pool is served read-only, without policies or monitoring.\n"
        : summary;
  }

  private String location() {
    var files = server.files();
    return files.equals(PoolFiles.in(directory))
        ? directory.toString()
        : files.metadata() + " and " + files.data();
  }

  /// By its UUID, a client that reconnects cannot reach another volume.
  private String nbd(Optional<ThinVolume> volume) {
    var export = volume.map(server.volumes().volumes()::uuid).orElse("NAME");
    var label = volume.map(it -> "  (%s)".formatted(it.name())).orElse("");
    var uris =
        Stream.of(server.socketUri(export), server.tcpUri(export))
            .flatMap(Optional::stream)
            .map(uri -> uri + label)
            .toList();
    return uris.isEmpty()
        ? "NBD    not served (--nbd none)\n"
        : "NBD    " + String.join("\n       ", uris) + "\n";
  }

  /// The first user has no password yet.
  private String console() {
    return server
        .initialLoginLink()
        .map(link ->
            "WEB    http://%s%s  (one-time login link, valid for ten minutes)\n"
                .formatted(rest(), link))
        .orElse("");
  }

  /// A note for nearly full disks: a new pool is a sparse file.
  private String lowSpaceWarning(ThinPoolView pool) {
    long free = pool.dataFreeBytes();
    return free < pool.dataSizeBytes() - pool.dataUsedBytes()
        ? ("\nThe disk has only %s free. Writes fail when the disk is full, even if the"
                + " pool is not.\n")
            .formatted(ByteSize.format(free))
        : "";
  }

  /// A note for shared machines.
  private String tcpWarning() {
    return server
        .nbdAddress()
        .filter(address -> address.getAddress().isLoopbackAddress())
        .map(address ->
            """

            NBD on port %d has no authentication: every user of this machine can use it.
            Omit --nbd to serve only the Unix socket.
            """
                .formatted(address.getPort()))
        .orElse("");
  }

  private String tryNext(ThinVolume volume, boolean readOnly) throws IOException {
    var name = volume.name();
    var lines = new ArrayList<String>();
    server
        .socketUri(name)
        .or(() -> server.tcpUri(name))
        .filter(_ -> invocation.isInstalled("nbdinfo"))
        .ifPresent(
            uri -> lines.add(invocation.withOwnAccess("nbdinfo " + HumanFormat.shellQuote(uri))));
    lines.add(command(RemedyAction.LIST_VOLUMES.of()));
    boolean isBlank =
        server.volumes().volumes().isUnmapped(name) && volume.externalOrigin() == null;
    if (server.nbdSocket().isPresent() && !(isBlank && readOnly)) {
      lines.add(command(CommandSuggestionService.mount(name, name, isBlank)));
    }
    if (!readOnly) {
      if (server.nbdAddress().filter(it -> !it.getAddress().isLoopbackAddress()).isPresent()) {
        lines.add(command(RemedyAction.GRANT_TO_CLIENT.of(name, "host1", "host1")));
      }
      lines.add(command(RemedyAction.CREATE_SNAPSHOT.of(name)));
    }
    if (invocation.isInstalled("curl")) {
      var token = HumanFormat.shellQuote(absoluteDirectory().resolve("token").toString());
      var url = "http://%s/api/v1/systems/_own/volumes".formatted(rest());
      lines.add(
          "curl -H \"Authorization: Bearer $(%s)\" %s"
              .formatted(invocation.withOwnAccess("cat " + token), HumanFormat.shellQuote(url)));
    }
    if (server.initialLoginLink().isPresent()) {
      lines.add(command(RemedyAction.LOG_IN.of()));
    }
    return "\nTry next, in another terminal:\n  " + String.join("\n  ", lines) + "\n";
  }

  private String noVolumeHint() {
    return """

    There is no volume yet; in another terminal:
      %s
    """
        .formatted(command(RemedyAction.CREATE_VOLUME.of(ServerOptions.FIRST_VOLUME, "10G")));
  }

  private String rest() {
    return SocketAddressFormatter.format(server.restAddress());
  }

  /// Another terminal may have another working directory.
  private String command(Remedy remedy) {
    return remedy.withOptions(List.of("--dir", absoluteDirectory().toString())).command();
  }

  private Path absoluteDirectory() {
    return directory.toAbsolutePath().normalize();
  }
}
