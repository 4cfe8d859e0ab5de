package io.lumeo.host;

import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolder.HolderRequest;
import io.lumeo.common.RetryWindow;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/// Keeps the file systems of volumes frozen on the other hosts that have attached them. Each host's
/// [HostDaemon] does that, and thaws by itself if this process dies. Not thread-safe.
final class RemoteFreeze implements AutoCloseable {
  private final StorageSystem system;
  private final BiConsumer<String, String> failures;
  private final List<HolderRequestSender> requests = new ArrayList<>();

  /// @param failures receives the UUID of each volume that is not frozen from [#start] to [#close],
  ///   and the reason; possibly twice
  RemoteFreeze(StorageSystem system, BiConsumer<String, String> failures) {
    this.system = system;
    this.failures = failures;
  }

  /// Asks the hosts, and waits until all have answered or the time is up.
  void start(List<Volume> volumes, Duration timeout) throws StorageSystemException {
    volumes.forEach(volume ->
        HolderRequestSender.toWriter(system, volume, VolumeHolder.Kind.ATTACHMENT)
            .ifPresent(requests::add));
    if (requests.isEmpty()) {
      return;
    }
    sendAll(Change.HolderAction.FREEZE);
    var retries = new RetryWindow(timeout, Duration.ofMillis(200));
    Inventory inventory;
    do {
      inventory = system.basicInventory();
    } while (isPending(inventory) && retries.awaitNextAttempt());
    for (var request : requests) {
      switch (request.stateIn(inventory)) {
        case FROZEN -> {}
        case FREEZE ->
            failures.accept(
                request.volume(),
                "the host that has attached it did not freeze it within %d s"
                    .formatted(timeout.toSeconds()));
        case NONE, RECONNECT ->
            failures.accept(request.volume(), "the host that has attached it could not freeze it");
      }
    }
  }

  @Override
  public void close() {
    if (requests.isEmpty()) {
      return;
    }
    try {
      var inventory = system.basicInventory();
      requests.stream()
          .filter(it -> it.stateIn(inventory) != HolderRequest.FROZEN)
          .forEach(it ->
              failures.accept(it.volume(), "its host thawed it before the snapshot was complete"));
    } catch (StorageSystemException e) {
      requests.forEach(it -> failures.accept(it.volume(), String.valueOf(e.getMessage())));
    }
    sendAll(Change.HolderAction.RESUME);
  }

  private boolean isPending(Inventory inventory) {
    return requests.stream().anyMatch(it -> it.stateIn(inventory) == HolderRequest.FREEZE);
  }

  private void sendAll(Change.HolderAction action) {
    for (var request : requests) {
      try {
        request.send(action);
      } catch (StorageSystemException e) {
        failures.accept(request.volume(), String.valueOf(e.getMessage()));
      }
    }
  }
}
