package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.HolderRequest;
import io.lumeo.block.holder.HolderRequest.RequestState;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ChangeAuditContext;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;

/// Sends one request to the writer of a volume, on any host, through the volume's record of
/// holders.
///
/// @param volume its UUID
/// @param holder the writer's ID
public record HolderRequestSender(
    StorageSystem system, String volume, String holder, String requestId) {
  private static final int MAX_ATTEMPTS = 3;

  /// Returns a sender of requests to a volume's writer. Empty unless the volume has a writer of
  /// this kind that takes requests.
  public static Optional<HolderRequestSender> toWriter(
      StorageSystem system, Volume volume, Class<? extends VolumeHolder> kind) {
    return volume.holders().stream()
        .filter(it -> kind.isInstance(it) && it.access() == VolumeHolder.Access.WRITER)
        .filter(it -> !it.request().equals(HolderRequest.UNSUPPORTED))
        .findFirst()
        .map(it ->
            new HolderRequestSender(system, volume.uuid(), it.id(), UUID.randomUUID().toString()));
  }

  /// Makes or withdraws a request. The holder may be answering at the same time.
  public void send(Change.HolderAction action) throws StorageException {
    var audit =
        new ChangeAuditContext(
            "volume." + action.name().toLowerCase(Locale.ROOT), "a snapshot, clone or resize");
    for (int attempt = 1; ; attempt++) {
      try (var _ = DeferredInterrupt.begin()) {
        audit.apply(
            system,
            system.plan(new Change.UpdateHolders(volume, action, List.of(holder), requestId)),
            ProgressMonitor.none());
        return;
      } catch (StorageException.StalePlan | StorageException.Busy e) {
        if (attempt == MAX_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  /// Whether this request has that state.
  boolean is(RequestState state, Inventory inventory) {
    return currentIn(inventory).equals(new HolderRequest(state, requestId));
  }

  /// The holder's request, from any command.
  HolderRequest currentIn(Inventory inventory) {
    return inventory.volume(volume).stream()
        .flatMap(it -> it.holders().stream())
        .filter(it -> it.id().equals(holder))
        .findFirst()
        .map(VolumeHolder::request)
        .orElse(HolderRequest.NONE);
  }
}
