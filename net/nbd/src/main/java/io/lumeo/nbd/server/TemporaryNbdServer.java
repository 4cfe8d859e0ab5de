package io.lumeo.nbd.server;

import io.lumeo.block.BlockDevice;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.NbdExportProvider;
import java.io.Closeable;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A short-lived NBD server for one device, on a Unix socket that only the current user can access.
public final class TemporaryNbdServer implements Closeable {
  private static final String EXPORT = "clone";
  private static final String SOCKET = "nbd.sock";

  private final Path socket;
  private final NbdServer server;

  /// The directory that was created for the socket.
  private final @Nullable Path directory;

  private TemporaryNbdServer(BlockDevice device, Path socket, @Nullable Path directory)
      throws IOException {
    this.socket = socket;
    this.directory = directory;
    server =
        NbdServer.builder(new SingleExport(EXPORT, device))
            .listen(UnixDomainSocketAddress.of(socket))
            .start();
  }

  /// Starts the server.
  ///
  /// @param device closed by the caller, after the server
  public static TemporaryNbdServer start(BlockDevice device) throws IOException {
    // Mode 0700, and a path that is short enough for a socket.
    var parent = parentDirectory(System.getenv("RUNTIME_DIRECTORY"));
    var directory = Files.createTempDirectory(parent, "lumeo-inspect-").toAbsolutePath();
    try {
      return new TemporaryNbdServer(device, directory.resolve(SOCKET), directory);

    } catch (IOException e) {
      Files.deleteIfExists(directory);
      throw e;
    }
  }

  /// Starts the server on a given socket; null for a temporary one.
  public static TemporaryNbdServer start(BlockDevice device, @Nullable Path socket)
      throws IOException {
    return socket == null
        ? start(device)
        : new TemporaryNbdServer(device, socket.toAbsolutePath(), null);
  }

  /// Prefers the runtime directory: a systemd service may have a private `/tmp`, which the root
  /// helper cannot see.
  ///
  /// @param runtimeDirectories colon-separated, as in systemd.exec(5); null outside a service
  static Path parentDirectory(@Nullable String runtimeDirectories) {
    var first = Path.of(runtimeDirectories == null ? "" : runtimeDirectories.split(":", -1)[0]);
    return first.isAbsolute() && Files.isWritable(first)
        ? first
        : Path.of(System.getProperty("java.io.tmpdir"));
  }

  /// Returns the export's NBD URI.
  public String address() {
    return "nbd+unix:///" + EXPORT + "?socket=" + socket;
  }

  @Override
  public void close() throws IOException {
    try {
      server.close();
    } finally {
      if (directory != null) {
        Files.deleteIfExists(directory);
      }
    }
  }

  /// One device that all connections share, regardless of the requested name.
  private record SingleExport(String name, BlockDevice device)
      implements NbdExportProvider, NbdExport {
    @Override
    public List<NbdExportInfo> list() {
      return List.of(new NbdExportInfo(name, ""));
    }

    @Override
    public NbdExport open(String requested) {
      return this;
    }

    /// Does nothing: the caller owns the device.
    @Override
    public void close() {}
  }
}
