package io.lumeo.service.local;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.Progress;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.content.Inspection;
import io.lumeo.storage.content.InspectionRequest;
import io.lumeo.storage.content.VolumeInspector;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/// Names the owner of another user's pool before an inspection mounts a volume of it. Nobody is
/// asked: the configuration names the pool, and inspections run unattended.
///
/// @param pool its directory
record OwnerWarning(Path pool, VolumeInspector inspector, Consumer<String> warn)
    implements VolumeInspector {
  /// One that warns in the log, which is loaded only then.
  OwnerWarning(Path pool, VolumeInspector inspector) {
    this(
        pool,
        inspector,
        text ->
            System.getLogger(OwnerWarning.class.getName()).log(System.Logger.Level.WARNING, text));
  }

  @Override
  public Inspection inspect(
      String inspection, String address, InspectionRequest request, Progress progress)
      throws StorageFailure {
    try (var directory = TrustedDirectory.open(pool)) {
      directory
          .foreignOwner()
          .map(owner ->
              "mounting a volume of the pool in %s, which belongs to user %s"
                  .formatted(pool, owner))
          .ifPresent(warn);
    } catch (IOException e) {
      throw new StorageFailure.Unsupported(
          "nothing of %s is mounted, since its owner is not known: %s"
              .formatted(pool, e.getMessage()));
    }
    return inspector.inspect(inspection, address, request, progress);
  }

  @Override
  public void removeLeftover(String inspection) throws StorageFailure {
    inspector.removeLeftover(inspection);
  }
}
