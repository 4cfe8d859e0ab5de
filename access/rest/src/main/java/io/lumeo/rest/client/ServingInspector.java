package io.lumeo.rest.client;

import io.lumeo.block.BlockDevice;
import io.lumeo.nbd.Export;
import io.lumeo.nbd.ExportInfo;
import io.lumeo.nbd.Exports;
import io.lumeo.nbd.NbdServer;
import io.lumeo.pools.FileSystemInspector;
import io.lumeo.storage.Inspection;
import io.lumeo.storage.InspectionRequest;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.util.List;

/// An inspector for pools without a server: it serves the volume itself, on a private Unix socket,
/// while `host` inspects it.
record ServingInspector(FileSystemInspector host) implements FileSystemInspector {
  private static final String EXPORT = "clone";

  @Override
  public Inspection inspect(
      String inspection, String address, InspectionRequest request, Progress progress)
      throws StorageFailure {
    return host.inspect(inspection, address, request, progress);
  }

  @Override
  public Inspection inspectUnserved(
      String inspection, BlockDevice device, InspectionRequest request, Progress progress)
      throws StorageFailure, IOException {
    // Mode 0700. Not in the pool's folder, whose path may be too long for a socket.
    var folder = Files.createTempDirectory("lumeo-inspect-").toAbsolutePath();
    var socket = UnixDomainSocketAddress.of(folder.resolve("nbd.sock"));
    try (var _ = NbdServer.builder(new OnlyExport(EXPORT, device)).listen(socket).start()) {
      var address = "nbd+unix:///" + EXPORT + "?socket=" + socket.getPath();
      return host.inspect(inspection, address, request, progress);
    } finally {
      Files.deleteIfExists(folder);
    }
  }

  @Override
  public void removeLeftover(String inspection) throws StorageFailure {
    host.removeLeftover(inspection);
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
