package io.lumeo.rest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The event bus behind the server-sent event stream. Each change publishes the new state, and all
/// subscribers receive events in the same order.
///
/// Recent events are buffered, so a subscriber can resume after a disconnect. There is no
/// per-subscriber queue: one that has missed events receives `reset` and must reload its state.
/// Thread-safe.
public final class ServerEventBus implements AutoCloseable {
  static final String MEDIA_TYPE = "text/event-stream";

  private static final int BUFFER_SIZE = 1024;

  /// An idle stream sends a comment this often, as a keep-alive.
  private static final Duration HEARTBEAT = Duration.ofSeconds(15);

  /// Subscribers reconnect automatically and are then authorized again.
  private static final Duration MAX_STREAM_DURATION = Duration.ofMinutes(10);

  /// Identifies this process; event numbers of an earlier one are meaningless.
  private final String instanceId = Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);

  private final ArrayDeque<Event> buffer = new ArrayDeque<>();
  private final AtomicInteger subscribers = new AtomicInteger();
  private long published;
  private boolean isClosed;

  /// The subject of an event.
  public enum Type {
    POOL,
    VOLUME,
    TASK,
    ALERT,
    AUDIT,
    SYSTEM
  }

  /// One event, encoded once for all subscribers. Never compared, so the array does no harm.
  @SuppressWarnings("ArrayRecordComponent")
  private record Event(long number, byte[] text) {}

  /// The event of a deleted object.
  private record DeletionEvent(String name, boolean gone) {}

  public ServerEventBus() {}

  /// Publishes the state of `object`, as its GET shows it.
  public void publish(Type type, Object object) {
    var data = Json.writeString(object); // needs no escaping: it has no line breaks
    synchronized (this) {
      published++;
      buffer.addLast(
          new Event(published, encode(published, JsonRecordMapper.enumName(type), data)));
      if (buffer.size() > BUFFER_SIZE) {
        buffer.removeFirst();
      }
      notifyAll();
    }
  }

  /// Publishes that an object was deleted.
  public void publishDeleted(Type type, String name) {
    publish(type, new DeletionEvent(name, true));
  }

  private byte[] encode(long number, String name, String data) {
    return "id: %s\nevent: %s\ndata: %s\n\n".formatted(id(number), name, data).getBytes(UTF_8);
  }

  /// Sends events to one subscriber, for a while or until this is closed.
  ///
  /// @param lastSeen the id of the last event that it knows
  /// @throws IOException when the subscriber is gone
  void stream(Optional<String> lastSeen, OutputStream out) throws IOException {
    subscribers.incrementAndGet();
    try {
      var known = lastSeen.flatMap(this::number);
      long last = known.orElseGet(this::latest);
      out.write("retry: 2000\n\n".getBytes(UTF_8));
      if (lastSeen.isPresent() && known.isEmpty()) {
        out.write(encode(last, "reset", "{}"));
      }
      out.flush();
      follow(last, out);
    } catch (InterruptedException _) {
      throw RestWorkerPool.stopping();
    } finally {
      subscribers.decrementAndGet();
    }
  }

  private void follow(long lastSeen, OutputStream out) throws IOException, InterruptedException {
    long endNanos = System.nanoTime() + MAX_STREAM_DURATION.toNanos();
    long last = lastSeen;
    for (var next = awaitEventsAfter(last);
        next != null && System.nanoTime() < endNanos;
        next = awaitEventsAfter(last)) {
      if (next.isEmpty()) {
        out.write(":\n\n".getBytes(UTF_8));
      } else if (next.getFirst().number() > last + 1) {
        out.write(encode(last, "reset", "{}"));
      }
      for (var event : next) {
        out.write(event.text());
        last = event.number();
      }
      out.flush();
    }
  }

  /// The events after `number`, waiting a heartbeat at most for one; null once this is closed.
  private synchronized @Nullable List<Event> awaitEventsAfter(long number)
      throws InterruptedException {
    long endNanos = System.nanoTime() + HEARTBEAT.toNanos();
    while (published == number && !isClosed && System.nanoTime() < endNanos) {
      TimeUnit.NANOSECONDS.timedWait(this, endNanos - System.nanoTime());
    }
    return isClosed
        ? null
        : buffer.reversed().stream()
            .takeWhile(event -> event.number() > number)
            .toList()
            .reversed();
  }

  /// The number of the latest event.
  synchronized long latest() {
    return published;
  }

  String id(long number) {
    return instanceId + "-" + number;
  }

  /// Parses an event ID that this process issued.
  private Optional<Long> number(String id) {
    var digits = id.startsWith(instanceId + "-") ? id.substring(instanceId.length() + 1) : "";
    return digits.matches("\\d{1,18}")
        ? Optional.of(Long.parseLong(digits)).filter(number -> number <= latest())
        : Optional.empty();
  }

  /// How many subscribers there are.
  int subscribers() {
    return subscribers.get();
  }

  /// Ends all streams.
  @Override
  public synchronized void close() {
    isClosed = true;
    notifyAll();
  }
}
