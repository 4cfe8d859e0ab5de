package io.lumeo.server;

import io.lumeo.cli.ByteSize;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.nbd.SocketAddressFormatter;
import io.lumeo.pools.ThinPoolView;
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
  private final String lumeo;

  /// @param directory as the user wrote it
  /// @param lumeo how the user calls the command
  StartupBanner(LumeoServer server, Path directory, String lumeo) {
    this.server = server;
    this.directory = directory;
    this.lumeo = lumeo;
  }

  String text() throws IOException {
    var pool = server.volumes().pool();
    var volume =
        server.volumes().list().stream()
            .filter(PoolNbdExports::isListed)
            .map(ThinVolume::name)
            .findFirst();
    return pool(pool)
        + "\n"
        + nbd(volume.orElse("NAME"))
        + "REST   http://%s/api/v1/  (token: %s)\n".formatted(rest(), token())
        + console()
        + lowSpaceWarning(pool)
        + tcpWarning()
        + (volume.isPresent() ? tryNext(volume.get()) : noVolumeHint())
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
                    Boolean.TRUE.equals(pool.reserveSpace()) ? "reserved" : "sparse",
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

  private String nbd(String volume) {
    var uris =
        Stream.of(server.socketUri(volume), server.tcpUri(volume))
            .flatMap(Optional::stream)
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

  private String tryNext(String volume) {
    var lines = new ArrayList<String>();
    server
        .socketUri(volume)
        .or(() -> server.tcpUri(volume))
        .ifPresent(uri -> lines.add("nbdinfo '%s'".formatted(uri)));
    lines.add("%s volume list%s".formatted(lumeo, dirOption()));
    if (server.nbdSocket().isPresent()) {
      lines.add("sudo %s volume mount %s /mnt --fs ext4%s".formatted(lumeo, volume, dirOption()));
    }
    if (server.nbdAddress().filter(it -> !it.getAddress().isLoopbackAddress()).isPresent()) {
      lines.add(
          "%s volume grant %s --client host1 --credentials host1%s"
              .formatted(lumeo, volume, dirOption()));
    }
    lines.add("%s snapshot create %s before%s".formatted(lumeo, volume, dirOption()));
    lines.add(
        "curl -H \"Authorization: Bearer $(cat %s)\" http://%s/api/v1/systems/_own/volumes"
            .formatted(token(), rest()));
    return "\nTry next, in another terminal:\n  " + String.join("\n  ", lines) + "\n";
  }

  private String noVolumeHint() {
    return """

    There is no volume yet; in another terminal:
      %s volume create vol0 10G%s
    """
        .formatted(lumeo, dirOption());
  }

  private String rest() {
    return SocketAddressFormatter.format(server.restAddress());
  }

  private Path token() {
    return directory.resolve("token");
  }

  /// Omitted for the default directory.
  private String dirOption() {
    return directory.equals(Path.of("lumeo-data")) ? "" : " --dir " + directory;
  }
}
