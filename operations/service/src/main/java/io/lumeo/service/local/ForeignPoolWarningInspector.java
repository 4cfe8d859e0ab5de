package io.lumeo.service.local;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.service.environment.LocalUser;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/// An inspector decorator that warns before it mounts a volume of another user's pool. It does not
/// prompt: the configuration lists the pool, and inspections run unattended. The pool of the user
/// who ran `sudo` is not another user's.
///
/// @param pool the pool directory
record ForeignPoolWarningInspector(
    Path pool, VolumeFileSystemInspector inspector, Consumer<String> warn)
    implements VolumeFileSystemInspector {
  /// Creates an inspector that warns in the log. Logging is initialized lazily.
  ForeignPoolWarningInspector(Path pool, VolumeFileSystemInspector inspector) {
    this(
        pool,
        inspector,
        text ->
            System.getLogger(ForeignPoolWarningInspector.class.getName())
                .log(System.Logger.Level.WARNING, text));
  }

  @Override
  public SnapshotInspectionReport inspect(
      String inspection,
      String address,
      SnapshotInspectionRequest request,
      ProgressMonitor progress)
      throws StorageException {
    try (var directory = TrustedDirectory.open(pool)) {
      directory
          .foreignOwner()
          .filter(_ -> directory.ownerUid() != LocalUser.current().uid())
          .map(owner ->
              "mounting a volume of the pool in %s, which belongs to user %s"
                  .formatted(pool, owner))
          .ifPresent(warn);
    } catch (IOException e) {
      throw new StorageException.Unsupported(
          "refusing to mount from %s because its owner is unknown: %s"
              .formatted(pool, e.getMessage()));
    }
    return inspector.inspect(inspection, address, request, progress);
  }

  @Override
  public void removeLeftover(String inspection) throws StorageException {
    inspector.removeLeftover(inspection);
  }
}
