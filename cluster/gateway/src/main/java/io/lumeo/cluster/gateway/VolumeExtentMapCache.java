package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.MasterRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// The gateway's cache of a volume's slot table. Only its own `OpenSlot` changes a slot's content.
/// Repair moves replicas, which the gateway detects when a read fails.
final class VolumeExtentMapCache {
  private static final int PAGE_SLOTS = 1024;

  private record ClosedSession(long generation, long flushed) {}

  private final GatewayContext context;
  private final GatewayLease lease;
  private final List<ExtentMapEntry> slots = new ArrayList<>();
  private final Map<Integer, CompletableFuture<Ack>> refreshing = new HashMap<>();
  private final Map<Integer, ClosedSession> closed = new HashMap<>();

  VolumeExtentMapCache(GatewayContext context, GatewayLease lease) {
    this.context = context;
    this.lease = lease;
  }

  ExtentMapEntry slot(int index) {
    return slots.get(index);
  }

  /// Fetches the missing slots for a volume of this size.
  CompletableFuture<Ack> load(long sizeBytes) {
    int first = slots.size();
    int missing = context.geometry().slotCount(sizeBytes) - first;
    if (missing <= 0) {
      return ClusterFutures.done();
    }
    return context.then(
        lease.callMaster(
            id -> new MasterRequest.ListSlots(id, first, Math.min(missing, PAGE_SLOTS))),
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

  void onOpened(ExtentMapEntry slot) {
    slots.set(slot.index(), slot);
    closed.remove(slot.index());
  }

  /// Remembers the last write of a session. The table keeps that session's generation, which a
  /// reverted replica has too, until it is refreshed.
  void onClosing(ExtentMapEntry slot, long flushed) {
    closed.put(slot.index(), new ClosedSession(slot.generation(), flushed));
  }

  /// The last write in the slot's generation, if this gateway has closed it.
  @Nullable Long flushedIn(ExtentMapEntry slot) {
    var session = closed.get(slot.index());
    return session != null && session.generation() == slot.generation() ? session.flushed() : null;
  }

  /// Fetches the current replica locations of a slot. Ignores a reply older than that of an
  /// `OpenSlot`.
  CompletableFuture<Ack> refresh(int index) {
    var running = refreshing.get(index);
    if (running != null && !running.isDone()) {
      return running;
    }
    var refreshed =
        context.then(
            lease.callMaster(id -> new MasterRequest.ListSlots(id, index, 1)),
            page -> {
              for (var slot : page.slots()) {
                if (slot.generation() >= slot(index).generation()) {
                  slots.set(index, slot);
                }
              }
              return ClusterFutures.done();
            });
    refreshing.put(index, refreshed);
    return refreshed;
  }
}
