package io.lumeo.service.backup;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.OverlayDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.backup.BackupDevice;
import io.lumeo.copies.backup.BackupImage;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.host.TemporaryMount;
import io.lumeo.nbd.server.TemporaryNbdServer;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.mount.AttachmentService;
import java.io.IOException;
import java.nio.file.Path;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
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

  /// Uses an image while it is open.
  interface ImageAction {
    void run(BlockDevice device, int sectorBytes) throws IOException;
  }

  /// Exports a backup over NBD.
  ///
  /// @param socket null for a temporary one
  /// @param writable whether to accept writes, which are discarded at the end
  /// @param onReady receives the NBD URI
  /// @throws StorageException if the repository cannot be opened or the backup does not exist
  public void export(String name, @Nullable Path socket, boolean writable, Consumer<String> onReady)
      throws IOException {
    withImage(
        name,
        (device, _) -> {
          try (var scratch = FileDevice.createTemporary(MAX_WRITTEN_BYTES);
              var overlay = new OverlayDevice(device, scratch);
              var server = TemporaryNbdServer.start(writable ? overlay : device, socket)) {
            context.requester().stop().arm();
            onReady.accept(server.address());
            context.requester().stop().await();
          }
        });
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
    withImage(
        name,
        (device, sectorBytes) -> {
          context.requester().stop().arm();
          var chosen =
              partitionOf(
                  name, TemporaryMount.partitions(device, name, sectorBytes, keyFile), partition);
          try (var _ = TemporaryMount.open(chosen, name, mountPoint)) {
            onReady.run();
            context.requester().stop().await();
          }
        });
  }

  void withImage(String name, ImageAction action) throws IOException {
    withBackup(name, _ -> action);
  }

  /// Like [#withImage], for an action that depends on the selected backup.
  void withBackup(String name, Function<VolumeBackup, ImageAction> actions) throws IOException {
    try (var session = options.open(context, "")) {
      var backup = BackupService.selectToRead(context, session, name);
      VolumeRestore.caveats(backup).forEach(context::warn);
      var action = actions.apply(backup);
      var image = BackupImage.open(session.repository(), backup, ProgressMonitor.none());
      try (var cache = FileDevice.createTemporary(cacheBytes);
          var device = new BackupDevice(image, cache)) {
        action.run(device, image.sectorBytes());
      }
    }
  }

  static TemporaryMount.Partition partitionOf(
      String name,
      NavigableMap<Integer, TemporaryMount.Partition> volumes,
      @Nullable Integer partition)
      throws StorageException {
    var chosen =
        partition == null && volumes.size() == 1
            ? volumes.firstEntry().getValue()
            : volumes.get(Objects.requireNonNullElse(partition, 0));
    if (chosen == null) {
      throw new StorageException.InvalidArgument(
          volumes.containsKey(0)
              ? "%s has no partitions; omit --partition".formatted(name)
              : "%s has partitions; choose one with --partition: %s"
                  .formatted(
                      name,
                      volumes.entrySet().stream()
                          .map(one ->
                              "%d (%s)"
                                  .formatted(
                                      one.getKey(), HumanFormat.bytes(one.getValue().sizeBytes())))
                          .collect(Collectors.joining(", "))));
    }
    return chosen;
  }
}
