package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.HolderRequest;
import io.lumeo.block.holder.HolderRequest.RequestState;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.RetryWindow;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;

/// Keeps the file systems of volumes frozen on the other hosts that have attached them. Each host's
/// [HostDaemon] does that, and thaws by itself if this process dies. Not thread-safe.
final class RemoteFreeze implements AutoCloseable {
  private final StorageSystem system;
  private final Duration timeout;
  private final BiConsumer<String, String> failures;
  private final List<HolderRequestSender> requests = new ArrayList<>();

  /// @param timeout for each answer of the hosts
  /// @param failures receives the UUID of each volume whose host has not confirmed a freeze from
  ///   [#start] to [#close], and the reason; possibly twice
  RemoteFreeze(StorageSystem system, Duration timeout, BiConsumer<String, String> failures) {
    this.system = system;
    this.timeout = timeout;
    this.failures = failures;
  }

  /// Asks the hosts, and waits until all have answered or the time is up.
  void start(List<Volume> volumes) throws StorageException {
    volumes.forEach(volume ->
        HolderRequestSender.toWriter(system, volume, VolumeHolder.HostAttachment.class)
            .ifPresent(requests::add));
    if (!requests.isEmpty()) {
      // Replacing another command's request would make its snapshot crash-consistent.
      var _ =
          awaitAll((request, inventory) -> request.currentIn(inventory).equals(HolderRequest.NONE));
      step(Change.HolderAction.FREEZE, RequestState.FREEZE, RequestState.FROZEN, "freeze it");
    }
  }

  @Override
  public void close() {
    if (requests.isEmpty()) {
      return;
    }
    try {
      step(Change.HolderAction.THAW, RequestState.THAW, RequestState.THAWED, "confirm the freeze");
    } catch (StorageException e) {
      requests.forEach(it -> failures.accept(it.volume(), String.valueOf(e.getMessage())));
    }
    sendAll(Change.HolderAction.RESUME);
  }

  private void step(
      Change.HolderAction action, RequestState asked, RequestState answered, String verb)
      throws StorageException {
    sendAll(action);
    var last = awaitAll((request, inventory) -> !request.is(asked, inventory));
    for (var request : requests) {
      if (!request.is(answered, last)) {
        failures.accept(
            request.volume(),
            "the host that has attached it "
                + (request.is(asked, last)
                    ? "did not %s within %d s; check that it is up and runs the root helper"
                        .formatted(verb, timeout.toSeconds())
                    : "could not " + verb));
      }
    }
  }

  /// Returns the last inventory, also after the timeout.
  private Inventory awaitAll(BiPredicate<HolderRequestSender, Inventory> condition)
      throws StorageException {
    var retries = new RetryWindow(timeout, Duration.ofMillis(200));
    while (true) {
      var inventory = system.basicInventory();
      if (requests.stream().allMatch(it -> condition.test(it, inventory))
          || !retries.awaitNextAttempt()) {
        return inventory;
      }
    }
  }

  private void sendAll(Change.HolderAction action) {
    for (var request : requests) {
      try {
        request.send(action);
      } catch (StorageException e) {
        failures.accept(request.volume(), String.valueOf(e.getMessage()));
      }
    }
  }
}
