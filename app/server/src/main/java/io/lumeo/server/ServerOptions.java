package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.cli.pools.PoolFormatOptions;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.configuration.settings.ListenAddress;
import io.lumeo.host.PoolReference;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/// The options of a server.
///
/// @param directory holds the socket, the token and `server.json`; created if missing
/// @param files the pool's files, in that directory or elsewhere
/// @param format the format of a new pool, and whether the pool is read-only
/// @param firstVolume the name of a new pool's first volume
/// @param rest the REST listen address; port 0 selects a free port
/// @param isConfigured whether errors should name configuration keys instead of command-line
///   options
@RecordBuilder
public record ServerOptions(
    Path directory,
    PoolFiles files,
    PoolFormatOptions format,
    String firstVolume,
    long firstVolumeBytes,
    NbdListeners nbd,
    InetSocketAddress rest,
    boolean isConfigured)
    implements ServerOptionsRecordBuilder.With {
  static final String NBD_ADDRESS = "127.0.0.1:10809";
  static final String REST_ADDRESS = "127.0.0.1:9000";
  public static final String FIRST_VOLUME = "vol0";
  public static final long FIRST_VOLUME_BYTES = 10L << 30;

  /// The path of a Unix socket has to fit `sockaddr_un`, with its final zero.
  private static final int MAX_SOCKET_PATH_BYTES = 107;

  /// Creates the options from command-line values.
  public ServerOptions(
      Path directory,
      PoolFiles files,
      PoolFormatOptions format,
      String firstVolume,
      long firstVolumeBytes,
      NbdListeners nbd,
      InetSocketAddress rest) {
    this(directory, files, format, firstVolume, firstVolumeBytes, nbd, rest, false);
  }

  /// The defaults and NBD over TCP, on ports that are free: for a test.
  public static ServerOptions onFreePorts(Path directory) {
    var free = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    return new ServerOptions(
        directory,
        PoolFiles.in(directory),
        new PoolFormatOptions(),
        FIRST_VOLUME,
        FIRST_VOLUME_BYTES,
        new NbdListeners(directory.resolve(RunningServerInfo.SOCKET), free),
        free);
  }

  /// Validates the options before anything is created.
  void check() throws IOException {

    requireLoopback("REST", rest);
    if (nbd.socket() != null) {
      requireFits(nbd.socket().toAbsolutePath().toString());
    }
    ThinVolumeManager.checkName(firstVolume);
    if (firstVolumeBytes <= 0 || firstVolumeBytes % UnitFormat.SECTOR_BYTES != 0) {
      throw new StorageException.InvalidArgument(
          ("invalid volume size of %d bytes; --volume-size must be a positive multiple of"
                  + " 512 bytes")
              .formatted(firstVolumeBytes));
    }
  }

  /// The options after a move of the pool. A socket in its directory moves with it.
  ServerOptions movedTo(Path target) throws IOException {
    var socket =
        nbd.socket() == null
            ? null
            : PoolReference.relocate(
                nbd.socket().toAbsolutePath().normalize(), directory.toRealPath(), target);
    var moved =
        with()
            .directory(target)
            .files(PoolFiles.in(target))
            .nbd(new NbdListeners(socket, nbd.address(), nbd.names()))
            .build();
    moved.check();
    return moved;
  }

  private static void requireFits(String socket) throws StorageException {
    if (socket.getBytes(StandardCharsets.UTF_8).length > MAX_SOCKET_PATH_BYTES) {
      throw new StorageException.InvalidArgument(
          "the path of the socket, %s, is longer than %d bytes; choose a shorter one with --socket"
              .formatted(socket, MAX_SOCKET_PATH_BYTES));
    }
  }

  /// Rejects addresses that other machines can reach.
  ///
  /// @throws StorageException.Unsupported if the address is not a loopback address
  public static void requireLoopback(String what, InetSocketAddress address)
      throws StorageException {
    if (!address.getAddress().isLoopbackAddress()) {
      throw new StorageException.Unsupported(
          "cannot serve %s on %s without TLS; listen on 127.0.0.1,"
                  .formatted(what, address.getAddress().getHostAddress())
              + " or configure a certificate for '%s'"
                  .formatted(RemedyAction.SERVE_CONFIGURATION.of().command()));
    }
  }

  /// Parses and resolves a listen address.
  ///
  /// @throws StorageException.InvalidArgument if it is malformed or its host is unknown
  public static InetSocketAddress address(String text) throws StorageException {
    var address = parse(text, REST_ADDRESS + " or 9000");
    try {
      return new InetSocketAddress(InetAddress.getByName(address.host()), address.port());
    } catch (UnknownHostException e) {
      throw new StorageException.InvalidArgument(
          "'%s' is not an address: the host is not known".formatted(text));
    }
  }

  /// Parses `host:port`, `[host]:port`, or `port` on 127.0.0.1.
  ///
  /// @param examples valid values, for the error message
  static ListenAddress parse(String text, String examples) throws StorageException {
    var colon = text.lastIndexOf(':');
    var host = colon < 0 ? "127.0.0.1" : text.substring(0, colon);
    var port = text.substring(colon + 1);
    if (!port.matches("\\d{1,5}") || Integer.parseInt(port) > 65535) {
      throw new StorageException.InvalidArgument(
          "'%s' is not an address; write it as %s".formatted(text, examples));
    }
    var bare =
        host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
    return new ListenAddress(bare, Integer.parseInt(port));
  }
}
