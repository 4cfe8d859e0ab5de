package io.lumeo.service.client;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.OverlayDevice;
import io.lumeo.common.Progress;
import io.lumeo.nbd.server.PrivateServer;
import io.lumeo.pools.FileSystemInspector;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.content.Inspection;
import io.lumeo.storage.content.InspectionRequest;
import io.lumeo.storage.content.VolumeInspector;
import java.io.IOException;
import java.nio.file.Files;

/// Serves a volume on a private Unix socket while `host` inspects it. What the host writes, as when
/// it replays a log, goes to a temporary file: an inspection takes no data space of the pool.
///
/// @param scratchBytes how much the host may write
public record ServingInspector(VolumeInspector host, long scratchBytes)
    implements FileSystemInspector {

  /// One with room for the largest log of XFS, 2 GiB.
  public ServingInspector(VolumeInspector host) {
    this(host, 2L << 30);
  }

  @Override
  public Inspection inspect(
      String inspection, BlockDevice device, InspectionRequest request, Progress progress)
      throws StorageFailure, IOException {
    try (var scratch = temporary(this::scratchFile);
        var overlay = new OverlayDevice(device, scratch);
        var server = temporary(() -> PrivateServer.start(overlay))) {
      var result = host.inspect(inspection, server.address(), request, progress);
      // After either of these the host has met an I/O error, and would call a sound disk damaged.
      if (overlay.baseFailure().isPresent()) {
        throw overlay.baseFailure().get();
      }
      if (overlay.scratchFailure().isPresent()) {
        throw noRoom(overlay.scratchFailure().get());
      }
      return result;
    }
  }

  private interface Making<T> {
    T make() throws IOException;
  }

  /// Makes what needs temporary files, whose failure is not the pool's.
  private static <T> T temporary(Making<T> making) throws StorageFailure {
    try {
      return making.make();
    } catch (IOException e) {
      throw noRoom(e);
    }
  }

  private static StorageFailure noRoom(IOException cause) {
    return new StorageFailure.OutOfSpace(
        "the inspection has no result, as its temporary files could not be written: %s; make room for temporary files, or look into a clone yourself"
            .formatted(cause.getMessage()),
        0);
  }

  /// A sparse file without a name, so that nothing stays if this process is killed.
  private FileDevice scratchFile() throws IOException {
    var directory = Files.createTempDirectory("lumeo-overlay-");
    var file = directory.resolve("pages");
    try {
      return FileDevice.create(file, scratchBytes);
    } finally {
      Files.deleteIfExists(file);
      Files.delete(directory);
    }
  }

  @Override
  public void removeLeftover(String inspection) throws StorageFailure {
    host.removeLeftover(inspection);
  }
}
