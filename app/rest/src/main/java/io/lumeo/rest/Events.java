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
public final class Events implements AutoCloseable {
  static final String MEDIA_TYPE = "text/event-stream";

  private static final int MOST_KEPT = 1024;

  /// An idle stream sends a comment this often, as a keep-alive.
  private static final Duration HEARTBEAT = Duration.ofSeconds(15);

  /// Subscribers reconnect automatically and are then authorized again.
  private static final Duration LONGEST_STREAM = Duration.ofMinutes(10);

  /// Identifies this process; event numbers of an earlier one are meaningless.
  private final String run = Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);

  private final ArrayDeque<Event> kept = new ArrayDeque<>();
  private final AtomicInteger watchers = new AtomicInteger();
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
  private record Gone(String name, boolean gone) {}

  public Events() {}

  /// Publishes the state of `object`, as its GET shows it.
  public void publish(Type type, Object object) {
    var data = Json.writeString(object); // needs no escaping: it has no line breaks
    synchronized (this) {
      published++;
      kept.addLast(new Event(published, encode(published, JsonRecordMapper.enumName(type), data)));
      if (kept.size() > MOST_KEPT) {
        kept.removeFirst();
      }
      notifyAll();
    }
  }

  /// Publishes that an object was deleted.
  public void publishGone(Type type, String name) {
    publish(type, new Gone(name, true));
  }

  private byte[] encode(long number, String name, String data) {
    return "id: %s\nevent: %s\ndata: %s\n\n".formatted(id(number), name, data).getBytes(UTF_8);
  }

  /// Sends events to one subscriber, for a while or until this is closed.
  ///
  /// @param seen the id of the last event that it knows
  /// @throws IOException when the subscriber is gone
  void stream(Optional<String> seen, OutputStream out) throws IOException {
    watchers.incrementAndGet();
    try {
      var known = seen.flatMap(this::number);
      long last = known.orElseGet(this::latest);
      out.write("retry: 2000\n\n".getBytes(UTF_8));
      if (seen.isPresent() && known.isEmpty()) {
        out.write(encode(last, "reset", "{}"));
      }
      out.flush();
      follow(last, out);
    } catch (InterruptedException _) {
      throw Workers.stopping();
    } finally {
      watchers.decrementAndGet();
    }
  }

  private void follow(long seen, OutputStream out) throws IOException, InterruptedException {
    long endNanos = System.nanoTime() + LONGEST_STREAM.toNanos();
    long last = seen;
    for (var next = after(last); next != null && System.nanoTime() < endNanos; next = after(last)) {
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
  private synchronized @Nullable List<Event> after(long number) throws InterruptedException {
    long endNanos = System.nanoTime() + HEARTBEAT.toNanos();
    while (published == number && !isClosed && System.nanoTime() < endNanos) {
      TimeUnit.NANOSECONDS.timedWait(this, endNanos - System.nanoTime());
    }
    return isClosed
        ? null
        : kept.reversed().stream().takeWhile(event -> event.number() > number).toList().reversed();
  }

  /// The number of the latest event.
  synchronized long latest() {
    return published;
  }

  String id(long number) {
    return run + "-" + number;
  }

  /// Parses an event ID that this process issued.
  private Optional<Long> number(String id) {
    var digits = id.startsWith(run + "-") ? id.substring(run.length() + 1) : "";
    return digits.matches("\\d{1,18}")
        ? Optional.of(Long.parseLong(digits)).filter(number -> number <= latest())
        : Optional.empty();
  }

  /// How many subscribers there are.
  int watchers() {
    return watchers.get();
  }

  /// Ends all streams.
  @Override
  public synchronized void close() {
    isClosed = true;
    notifyAll();
  }
}
