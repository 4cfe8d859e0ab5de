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

  private final Path folder;
  private final NbdServer server;

  private PrivateServer(Path folder, NbdServer server) {
    this.folder = folder;
    this.server = server;
  }

  /// Starts serving.
  ///
  /// @param device which the caller closes, after this
  public static PrivateServer start(BlockDevice device) throws IOException {
    // Mode 0700, and a path that is short enough for a socket.
    var parent = parentFolder(System.getenv("RUNTIME_DIRECTORY"));
    var folder = Files.createTempDirectory(parent, "lumeo-inspect-").toAbsolutePath();
    try {
      var socket = UnixDomainSocketAddress.of(folder.resolve(SOCKET));
      return new PrivateServer(
          folder, NbdServer.builder(new OnlyExport(EXPORT, device)).listen(socket).start());
    } catch (IOException e) {
      Files.deleteIfExists(folder);
      throw e;
    }
  }

  /// A service of systemd may have a `/tmp` of its own, where the root helper would find no socket.
  /// Its runtime folder is seen by both.
  ///
  /// @param runtimeFolders as systemd.exec(5) names them, between colons; null outside a service
  static Path parentFolder(@Nullable String runtimeFolders) {
    var first = Path.of(runtimeFolders == null ? "" : runtimeFolders.split(":", -1)[0]);
    return first.isAbsolute() && Files.isWritable(first)
        ? first
        : Path.of(System.getProperty("java.io.tmpdir"));
  }

  /// As NBD clients write it.
  public String address() {
    return "nbd+unix:///" + EXPORT + "?socket=" + folder.resolve(SOCKET);
  }

  @Override
  public void close() throws IOException {
    try {
      server.close();
    } finally {
      Files.deleteIfExists(folder);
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
