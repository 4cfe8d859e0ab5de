package io.lumeo.nbd.server;

import io.lumeo.block.BlockDevice;
import io.lumeo.nbd.Export;
import io.lumeo.nbd.ExportInfo;
import io.lumeo.nbd.Exports;
import java.io.Closeable;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Serves one device for a while, on a Unix socket that only this user reaches.
public final class PrivateServer implements Closeable {
  private static final String EXPORT = "clone";
  private static final String SOCKET = "nbd.sock";

  private final Path directory;
  private final NbdServer server;

  private PrivateServer(Path directory, NbdServer server) {
    this.directory = directory;
    this.server = server;
  }

  /// Starts serving.
  ///
  /// @param device which the caller closes, after this
  public static PrivateServer start(BlockDevice device) throws IOException {
    // Mode 0700, and a path that is short enough for a socket.
    var parent = parentDirectory(System.getenv("RUNTIME_DIRECTORY"));
    var directory = Files.createTempDirectory(parent, "lumeo-inspect-").toAbsolutePath();
    try {
      var socket = UnixDomainSocketAddress.of(directory.resolve(SOCKET));
      return new PrivateServer(
          directory, NbdServer.builder(new OnlyExport(EXPORT, device)).listen(socket).start());
    } catch (IOException e) {
      Files.deleteIfExists(directory);
      throw e;
    }
  }

  /// A service of systemd may have a `/tmp` of its own, where the root helper would find no socket.
  /// Its runtime directory is seen by both.
  ///
  /// @param runtimeDirectories as systemd.exec(5) names them, between colons; null outside a
  ///   service
  static Path parentDirectory(@Nullable String runtimeDirectories) {
    var first = Path.of(runtimeDirectories == null ? "" : runtimeDirectories.split(":", -1)[0]);
    return first.isAbsolute() && Files.isWritable(first)
        ? first
        : Path.of(System.getProperty("java.io.tmpdir"));
  }

  /// As NBD clients write it.
  public String address() {
    return "nbd+unix:///" + EXPORT + "?socket=" + directory.resolve(SOCKET);
  }

  @Override
  public void close() throws IOException {
    try {
      server.close();
    } finally {
      Files.deleteIfExists(directory);
    }
  }

  /// One device that all connections share, whatever name they ask for.
  private record OnlyExport(String name, BlockDevice device) implements Exports, Export {
    @Override
    public List<ExportInfo> list() {
      return List.of(new ExportInfo(name, ""));
    }

    @Override
    public Export open(String wanted) {
      return this;
    }

    /// The device is closed by whoever opened it.
    @Override
    public void close() {}
  }
}
