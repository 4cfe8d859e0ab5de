package io.lumeo.nbd;

import io.lumeo.block.BlockDevice;
import java.io.Closeable;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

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
    var folder = Files.createTempDirectory("lumeo-inspect-").toAbsolutePath();
    try {
      var socket = UnixDomainSocketAddress.of(folder.resolve(SOCKET));
      return new PrivateServer(
          folder, NbdServer.builder(new OnlyExport(EXPORT, device)).listen(socket).start());
    } catch (IOException e) {
      Files.deleteIfExists(folder);
      throw e;
    }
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
