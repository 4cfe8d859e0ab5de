package io.lumeo.rest;

import io.lumeo.storage.Json;
import io.lumeo.storage.Records;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// The event bus: each change publishes the new state, and all subscribers get it in the same
/// order.
///
/// The latest events are buffered, so a subscriber can resume after a lost connection. There is no
/// queue per subscriber: one that falls behind the buffer is told to start over. Safe for use by
/// several threads.
public final class Events implements AutoCloseable {
  public Events() {}

  /// What an event is about.
  public enum Type {
    POOL,
    VOLUME,
    TASK,
    ALERT,
    AUDIT,
    SYSTEM
  }

  private static final int MOST_KEPT = 1024;

  /// Names this run: a number of an earlier one means nothing here.
  private final String run = Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final ArrayDeque<Event> kept = new ArrayDeque<>();
  private final AtomicInteger watchers = new AtomicInteger();
  private long published;
  private boolean isClosed;

  /// One server-sent event, encoded once for all subscribers. Never compared, so the array does no
  /// harm.
  @SuppressWarnings("ArrayRecordComponent")
  record Event(long number, byte[] text) {}

  /// What a watcher is to send next.
  ///
  /// @param events that came, in order; none when nothing came in time
  /// @param isBroken whether there were others before them that are no longer kept
  record Next(List<Event> events, boolean isBroken) {}

  /// Who is gone, as an event tells it.
  private record Gone(String name, boolean gone) {}

  /// Publishes the state of `object`, as its GET shows it.
  public void publish(Type type, Object object) {
    // JSON on one line needs no more care: it has no line breaks.
    var data = Json.text(object);
    lock.lock();
    try {
      published++;
      var text =
          "id: %s\nevent: %s\ndata: %s\n\n".formatted(id(published), Records.word(type), data);
      kept.addLast(new Event(published, text.getBytes(StandardCharsets.UTF_8)));
      if (kept.size() > MOST_KEPT) {
        kept.removeFirst();
      }
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /// Publishes that an object was deleted.
  public void publishGone(Type type, String name) {
    publish(type, new Gone(name, true));
  }

  /// Sends what comes to one watcher, until it is gone or this is closed.
  ///
  /// @param seen the id of the last event that it knows
  void stream(Optional<String> seen, OutputStream out) throws IOException {
    watchers.incrementAndGet();
    try {
      new EventStream(this, out).run(seen);
    } finally {
      watchers.decrementAndGet();
    }
  }

  /// How many watch now.
  int watchers() {
    return watchers.get();
  }

  /// What came after `number`, or what comes within `wait`; null when nothing will come any more.
  @Nullable Next after(long number, Duration wait) throws InterruptedIOException {
    lock.lock();
    try {
      long left = wait.toNanos();
      while (published == number && !isClosed && left > 0) {
        left = changed.awaitNanos(left);
      }
      if (isClosed) {
        return null;
      }
      var events =
          kept.reversed().stream().takeWhile(event -> event.number() > number).toList().reversed();
      return new Next(events, !events.isEmpty() && events.getFirst().number() > number + 1);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("stopped while waiting for events");
    } finally {
      lock.unlock();
    }
  }

  /// The number of the latest event.
  long latest() {
    lock.lock();
    try {
      return published;
    } finally {
      lock.unlock();
    }
  }

  String id(long number) {
    return run + "-" + number;
  }

  /// The number in an id that this run gave.
  Optional<Long> number(String id) {
    var digits = id.startsWith(run + "-") ? id.substring(run.length() + 1) : "";
    return digits.matches("\\d{1,18}")
        ? Optional.of(Long.parseLong(digits)).filter(number -> number <= latest())
        : Optional.empty();
  }

  /// Lets everybody who watches go.
  @Override
  public void close() {
    lock.lock();
    try {
      isClosed = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }
}
