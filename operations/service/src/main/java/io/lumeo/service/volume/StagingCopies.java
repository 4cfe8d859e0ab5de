package io.lumeo.service.volume;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.util.TreeSet;
import java.util.UUID;

/// The temporary copies from which volumes with an initial content are cloned. No client can open
/// an incomplete copy, so a volume appears with all that content or not at all.
public record StagingCopies(ServiceContext context, SnapshotCopier.ChangeApplier changes) {
  /// Begins the copy for a new volume, and returns its UUID. It replaces that of an earlier
  /// attempt, whose process was killed.
  public String begin(SnapshotCopyTarget target, String name, long sizeBytes)
      throws StorageException {
    var system = target.host().system();
    var pool = target.pool().uuid();
    var source = UUID.nameUUIDFromBytes(("import " + pool + name).getBytes(UTF_8)).toString();
    for (var volume : target.inventory().volumes()) {
      if (volume.tags().contains(VolumeTags.copy(source))) {
        changes.applyOrThrow(system, new Change.Delete(volume.uuid()));
      }
    }
    var begin =
        new Change.BeginCopy(
            pool,
            target.freeName(nameFor(name)),
            sizeBytes,
            null,
            source,
            source,
            context.now(),
            new TreeSet<>());
    return changes.applyOrThrow(system, begin).volumes().getFirst();
  }

  /// The name of the copy for a new volume, unless that is taken.
  public static String nameFor(String volume) {
    return "import-" + volume;
  }

  /// Deletes a temporary copy or snapshot, even after an interrupt. A failure is only a warning.
  ///
  /// @param name what the system's lists call it
  public void delete(StorageSystem system, String snapshot, String name) {
    try (var _ = DeferredInterrupt.begin()) {
      changes.applyOrThrow(system, new Change.Delete(snapshot));
    } catch (StorageException e) {
      context.warn(
          "cannot delete the temporary snapshot %s: %s; delete it later"
              .formatted(name, e.getMessage()));
    }
  }
}
