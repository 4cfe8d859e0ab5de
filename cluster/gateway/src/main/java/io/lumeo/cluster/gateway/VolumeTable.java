package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.Slot;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// The gateway's cache of a volume's slot table. Only its own `OpenSlot` changes a slot's content.
/// Repair moves replicas, which the gateway detects when a read fails.
final class VolumeTable {
  private static final int PAGE_SLOTS = 1024;

  private final Surroundings around;
  private final HeldLease lease;
  private final List<Slot> slots = new ArrayList<>();
  private final Map<Integer, CompletableFuture<Done>> refreshing = new HashMap<>();

  VolumeTable(Surroundings around, HeldLease lease) {
    this.around = around;
    this.lease = lease;
  }

  Slot slot(int index) {
    return slots.get(index);
  }

  /// Fetches the missing slots for a volume of this size.
  CompletableFuture<Done> load(long sizeBytes) {
    int first = slots.size();
    int missing = around.geometry().slots(sizeBytes) - first;
    if (missing <= 0) {
      return Surroundings.done();
    }
    return around.then(
        lease.ask(id -> new MasterRequest.ReadTable(id, first, Math.min(missing, PAGE_SLOTS))),
        page -> {
          if (page.slots().isEmpty()) {
            return ClusterException.failure(
                Code.BUSY, "the size of %s has changed; reconnect".formatted(lease));
          }
          for (var slot : page.slots()) {
            if (slot.index() == slots.size()) {
              slots.add(slot);
            }
          }
          return load(sizeBytes);
        });
  }

  void opened(Slot slot) {
    slots.set(slot.index(), slot);
  }

  /// Fetches the current replica locations of a slot. Ignores a reply older than that of an
  /// `OpenSlot`.
  CompletableFuture<Done> refresh(int index) {
    var running = refreshing.get(index);
    if (running != null && !running.isDone()) {
      return running;
    }
    var refreshed =
        around.then(
            lease.ask(id -> new MasterRequest.ReadTable(id, index, 1)),
            page -> {
              for (var slot : page.slots()) {
                if (slot.generation() >= slot(index).generation()) {
                  slots.set(index, slot);
                }
              }
              return Surroundings.done();
            });
    refreshing.put(index, refreshed);
    return refreshed;
  }
}
