package io.lumeo.service.backup;

import io.lumeo.block.FileDevice;
import io.lumeo.block.OverlayDevice;
import io.lumeo.block.StorageException;
import io.lumeo.host.image.ImageMounter;
import io.lumeo.nbd.server.TemporaryNbdServer;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.mount.AttachmentService;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Serves a backup straight from its repository, until the caller's stop signal.
///
/// @param cacheBytes the size of the temporary file that caches downloaded data
public record BackupAccessService(
    ServiceContext context, RepositoryOptions options, long cacheBytes) {
  /// The default of `cacheBytes`.
  public static final long DEFAULT_CACHE_BYTES = 1L << 30;

  /// Bounds the temporary file, and the heap for its page map.
  private static final long MAX_WRITTEN_BYTES = 16L << 30;

  /// Exports a backup over NBD.
  ///
  /// @param socket null for a temporary one
  /// @param writable whether to accept writes, which are discarded at the end
  /// @param onReady receives the NBD URI
  /// @throws StorageException if the repository cannot be opened or the backup does not exist
  public void export(String name, @Nullable Path socket, boolean writable, Consumer<String> onReady)
      throws IOException {
    try (var reader = new BackupImageReader(context, options, cacheBytes)) {
      reader.withDevice(
          reader.select(name),
          device -> {
            try (var scratch = FileDevice.createTemporary(MAX_WRITTEN_BYTES);
                var overlay = new OverlayDevice(device, scratch);
                var server = TemporaryNbdServer.start(writable ? overlay : device, socket)) {
              context.requester().stop().arm();
              onReady.accept(server.address());
              context.requester().stop().await();
              return true;
            }
          });
    }
  }

  /// Mounts a backup's file system read-only. Requires root.
  ///
  /// @param partition null if the volume has no partition table, or one partition
  /// @param keyFile of an encrypted volume; null for those that this host knows
  /// @throws IOException if the repository cannot be opened or the backup does not exist, or if the
  ///   backup has no such file system, or it cannot be mounted
  public void mount(
      String name,
      Path mountPoint,
      @Nullable Integer partition,
      @Nullable Path keyFile,
      Runnable onReady)
      throws IOException {
    AttachmentService.requireRoot();
    try (var reader = new BackupImageReader(context, options, cacheBytes)) {
      var backup = reader.select(name);
      context.requester().stop().arm();
      try (var mounter = ImageMounter.start()) {
        reader.withImage(
            mounter, backup, keyFile, mountUntilStopped(context, partition, mountPoint, onReady));
      }
    }
  }

  /// The function that shows a partition at a mount point until the caller's stop signal.
  public static ImageMounter.ImageFunction<Boolean> mountUntilStopped(
      ServiceContext context, @Nullable Integer partition, Path mountPoint, Runnable onReady) {
    return image -> {
      image.mountAt(image.partition(partition), mountPoint);
      onReady.run();
      context.requester().stop().await();
      return true;
    };
  }
}
