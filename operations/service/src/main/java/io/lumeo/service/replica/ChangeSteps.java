package io.lumeo.service.replica;

import io.lumeo.block.StorageException;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.StorageSystemHandle;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.IOException;

/// Applies and audits the steps of an operation that the caller has confirmed as a whole.
record ChangeSteps(ServiceContext context, StorageSystemHandle handle) {
  StorageSystem system() {
    return handle.host().system();
  }

  PlanOutcome apply(Change change) throws IOException {
    context.requester().setAudited(true);
    var author = context.author();
    var changes = context.changes(handle.configuration());
    SnapshotCopier.ChangeApplier applier = (system, step) -> changes.change(system, author, step);
    return applier.applyOrThrow(system(), change);
  }

  Volume create(Change.CreateClone clone) throws IOException {
    var _ = apply(clone);
    var inventory = system().inventory(InventoryScope.of(clone.source(), clone.name()));
    var pool = inventory.volume(clone.source()).map(Volume::pool);
    return inventory.volumes().stream()
        .filter(volume -> !volume.isSnapshot() && volume.name().equals(clone.name()))
        .filter(volume -> pool.filter(volume.pool()::equals).isPresent())
        .findFirst()
        .orElseThrow(() ->
            new StorageException.NotFound(
                "the new volume '%s' was deleted meanwhile".formatted(clone.name())));
  }

  void deleteWithSnapshots(Volume volume, Inventory inventory) throws IOException {
    for (var snapshot : inventory.snapshotsOf(volume.uuid())) {
      apply(new Change.Delete(snapshot.uuid()));
    }
    apply(new Change.Delete(volume.uuid()));
  }
}
