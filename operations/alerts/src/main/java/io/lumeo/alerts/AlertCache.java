package io.lumeo.alerts;

import io.lumeo.alerts.AlertStore.OutboxEntry;
import io.lumeo.alerts.AlertStore.OutgoingMessage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.TreeMap;

/// A write-through cache of alerts and pending deliveries. The state file keeps them across
/// restarts; while it is unwritable, as on a full disk, alerts are still sent from here, and only
/// once. The file catches up when it is writable again.
///
/// Thread-safe.
final class AlertCache {
  private static final System.Logger LOG = System.getLogger(AlertCache.class.getName());

  private final AlertStore store;
  private final TreeMap<Long, OutboxEntry> outbox = new TreeMap<>();
  private AlertState state;

  /// The last entry number; numbers are never reused.
  private long lastNumber;

  private boolean isBehind;

  /// Loads the last process's state.
  AlertCache(AlertStore store) {
    this.store = store;
    this.state = store.state();
    store.outbox().forEach(entry -> outbox.put(entry.number(), entry));
    this.lastNumber = outbox.isEmpty() ? 0 : outbox.lastKey();
  }

  /// Whether the cache has changes that are not in the state file.
  synchronized boolean isBehind() {
    return isBehind;
  }

  synchronized AlertState state() {
    return state;
  }

  /// Stores a new state and queues its notifications.
  synchronized void save(AlertState newer, List<OutgoingMessage> posts, Instant now) {
    state = newer;
    posts.forEach(post -> add(post, now));
    write(() -> store.save(state, outbox.values()));
  }

  synchronized void put(OutgoingMessage post, Instant now) {
    add(post, now);
    writeOutbox();
  }

  /// A post that is already queued gets the new body and keeps its place and attempts.
  private void add(OutgoingMessage post, Instant now) {
    for (var entry : outbox.values()) {
      if (entry.receiver().equals(post.receiver()) && entry.message().equals(post.message())) {
        outbox.put(entry.number(), entry.with(post.body(), now));
        return;
      }
    }
    lastNumber++;
    outbox.put(
        lastNumber,
        new OutboxEntry(lastNumber, post.receiver(), post.message(), post.body(), 0, now, now));
  }

  /// The oldest queued entry of each receiver.
  synchronized List<OutboxEntry> heads() {
    var heads = new ArrayList<OutboxEntry>();
    var receivers = new HashSet<String>();
    for (var entry : outbox.values()) {
      if (receivers.add(entry.receiver())) {
        heads.add(entry);
      }
    }
    return heads;
  }

  synchronized void remove(OutboxEntry entry) {
    outbox.remove(entry.number());
    writeOutbox();
  }

  synchronized void delay(OutboxEntry entry, Instant until) {
    outbox.computeIfPresent(entry.number(), (_, known) -> known.delayed(until));
    writeOutbox();
  }

  private void writeOutbox() {
    write(() -> {
      if (isBehind) {
        store.save(state, outbox.values());
      } else {
        store.save(outbox.values());
      }
    });
  }

  private void write(Runnable change) {
    try {
      change.run();
      isBehind = false;
    } catch (RuntimeException full) {
      if (!isBehind) {
        LOG.log(
            System.Logger.Level.ERROR,
            "cannot write alerts to the state file; notifications are sent from memory and"
                + " may be repeated after a restart",
            full);
      }
      isBehind = true;
    }
  }

  /// Stores whether the last delivery to a receiver failed. Best effort: the next attempt stores it
  /// again.
  synchronized void recordFailing(String receiver, boolean isFailing) {
    write(() -> {
      store.recordFailing(receiver, isFailing);
      if (isBehind) {
        store.save(state, outbox.values());
      }
    });
  }
}
