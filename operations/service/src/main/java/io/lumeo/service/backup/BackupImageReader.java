package io.lumeo.service.backup;

import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.backup.BackupDevice;
import io.lumeo.copies.backup.BackupImage;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.host.image.ImageMounter;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Opens the disk images in the backups of one repository. Only [#withImage] is thread-safe.
public final class BackupImageReader implements AutoCloseable {
  private final ServiceContext context;
  private final RepositorySession session;
  private final long cacheBytes;
  private @Nullable BlobReader blobs;

  /// Opens the repository's store.
  ///
  /// @param cacheBytes the size of the temporary file that caches the data of each open image
  public BackupImageReader(ServiceContext context, RepositoryOptions options, long cacheBytes)
      throws IOException {
    this.context = context;
    this.session = options.open(context, "");
    this.cacheBytes = cacheBytes;
  }

  /// Opens the repository's store, with the default cache.
  public BackupImageReader(ServiceContext context, RepositoryOptions options) throws IOException {
    this(context, options, BackupAccessService.DEFAULT_CACHE_BYTES);
  }

  /// Whether the SYSTEM of an address is a repository.
  public static boolean isRepository(ServiceContext context, String system) throws IOException {
    return (!system.isEmpty()
            && context
                .findConfiguration("")
                .filter(all -> all.hosts().stream().noneMatch(host -> host.name().equals(system)))
                .stream()
                .flatMap(all -> all.allRepositories().stream())
                .anyMatch(named -> named.name().equals(system)))
        || ObjectStores.isRemote(system)
        || StorageAddress.directoryOf(system)
            .filter(directory ->
                Files.isDirectory(directory.resolve("keys"))
                    && Files.isRegularFile(directory.resolve("config")))
            .isPresent();
  }

  /// Lists the backups.
  public BackupListing list() throws StorageException {
    return session.list();
  }

  /// Finds a backup by its name, time or ID, and warns if it is unreliable.
  public VolumeBackup select(String name) throws StorageException {
    var backup = BackupService.selectToRead(context, session, name);
    VolumeRestore.caveats(backup).forEach(context::warn);
    return backup;
  }

  /// Runs a function on the image of a backup that was listed or selected.
  ///
  /// @param keyFile of an encrypted volume; null for those that this host knows
  public <T> T withImage(
      ImageMounter mounter,
      VolumeBackup backup,
      @Nullable Path keyFile,
      ImageMounter.ImageFunction<T> function)
      throws IOException {
    var image = BackupImage.open(blobs(), backup);
    return withDevice(
        image,
        device -> mounter.withImage(device, backup.name(), image.sectorBytes(), keyFile, function));
  }

  <T> T withDevice(VolumeBackup backup, ImageMounter.DeviceFunction<T> function)
      throws IOException {
    return withDevice(BackupImage.open(blobs(), backup), function);
  }

  private <T> T withDevice(BackupImage image, ImageMounter.DeviceFunction<T> function)
      throws IOException {
    try (var cache = FileDevice.createTemporary(cacheBytes);
        var device = new BackupDevice(image, cache)) {
      return function.apply(device);
    }
  }

  private synchronized BlobReader blobs() throws StorageException {
    if (blobs == null) {
      blobs = BlobReader.open(session.repository(), ProgressMonitor.none());
    }
    return blobs;
  }

  @Override
  public void close() {
    session.close();
  }
}
