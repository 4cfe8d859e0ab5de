package io.lumeo.thin;

import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Queues pool events and dispatches them to listeners. Events are added under locks and delivered
/// in order outside them.
final class PoolEventDispatcher {
  private static final System.Logger LOG = System.getLogger(ThinPool.class.getName());

  private final List<Consumer<PoolEvent>> listeners = new CopyOnWriteArrayList<>();
  private final ConcurrentLinkedQueue<PoolEvent> pending = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean delivering = new AtomicBoolean();
  private volatile BooleanSupplier held = () -> false;

  void addListener(Consumer<PoolEvent> listener) {
    listeners.add(listener);
  }

  /// Defers delivery on any thread for which `held` returns true. Such a thread holds a lock of the
  /// pool's client, and delivers again after releasing it.
  void deferWhile(BooleanSupplier held) {
    this.held = held;
  }

  void add(PoolEvent event) {
    pending.add(event);
  }

  /// Delivers pending events. The caller must hold no locks, because a listener may call back into
  /// the pool. If another thread is already delivering, it also delivers the new events.
  void deliver() {
    if (held.getAsBoolean()) {
      return;
    }
    while (!pending.isEmpty() && delivering.compareAndSet(false, true)) {
      try {
        for (var event = pending.poll(); event != null; event = pending.poll()) {
          dispatch(event);
        }
      } finally {
        delivering.set(false);
      }
    }
  }

  /// A failing listener must not fail the write that raised the event.
  private void dispatch(PoolEvent event) {
    for (var listener : listeners) {
      try {
        listener.accept(event);
      } catch (RuntimeException e) {
        LOG.log(
            System.Logger.Level.ERROR, "a pool event listener failed while handling " + event, e);
      }
    }
  }
}
