package io.lumeo.host;

import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolder.HolderRequest;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ChangeAuditContext;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// Sends requests to the writer of a volume, on any host, through the volume's record of holders.
///
/// @param volume its UUID
/// @param holder the writer's ID
public record HolderRequestSender(StorageSystem system, String volume, String holder) {
  private static final int MAX_ATTEMPTS = 3;

  /// Empty unless the volume has a writer of this kind.
  public static Optional<HolderRequestSender> toWriter(
      StorageSystem system, Volume volume, VolumeHolder.Kind kind) {
    return volume.holders().stream()
        .filter(it -> it.kind() == kind && it.access() == VolumeHolder.Access.WRITER)
        .findFirst()
        .map(it -> new HolderRequestSender(system, volume.uuid(), it.id()));
  }

  /// Makes or withdraws a request. The holder may be answering at the same time.
  ///
  /// @throws StorageSystemException if the record cannot be changed
  public void send(Change.HolderAction action) throws StorageSystemException {
    var audit =
        new ChangeAuditContext(
            "volume." + action.name().toLowerCase(Locale.ROOT), "for a snapshot or a resize");
    for (int attempt = 1; ; attempt++) {
      try (var _ = DeferredInterrupt.begin()) {
        audit.apply(
            system,
            system.plan(new Change.UpdateHolders(volume, action, List.of(holder))),
            ProgressMonitor.none());
        return;
      } catch (StorageSystemException.StalePlan | StorageSystemException.Busy e) {
        if (attempt == MAX_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  /// The state of the request in an inventory.
  HolderRequest stateIn(Inventory inventory) {
    return inventory.volume(volume).stream()
        .flatMap(it -> it.holders().stream())
        .filter(it -> it.id().equals(holder))
        .findFirst()
        .map(VolumeHolder::request)
        .orElse(HolderRequest.NONE);
  }
}
