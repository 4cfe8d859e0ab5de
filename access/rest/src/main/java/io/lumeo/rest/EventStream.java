package io.lumeo.rest;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;

/// One subscriber's stream of server-sent events.
///
/// An idle stream sends comments as keep-alives. After missed events it sends `reset`: the
/// subscriber's state is stale and must be read again.
final class EventStream {
  static final String MEDIA_TYPE = "text/event-stream";

  private static final Duration HEARTBEAT = Duration.ofSeconds(15);

  /// A watcher comes again by itself, and is asked again then whether it may.
  private static final Duration LONGEST = Duration.ofMinutes(10);

  private final Events events;
  private final OutputStream out;

  EventStream(Events events, OutputStream out) {
    this.events = events;
    this.out = out;
  }

  /// Returns when there will be no more events, or after a while; throws when the watcher is gone.
  void run(Optional<String> seen) throws IOException {
    var known = seen.flatMap(events::number);
    long last = known.orElseGet(events::latest);
    long end = System.nanoTime() + LONGEST.toNanos();
    send(bytes("retry: 2000\n\n"));
    if (seen.isPresent() && known.isEmpty()) {
      send(reset(last));
    }
    for (var next = events.after(last, HEARTBEAT);
        next != null && System.nanoTime() < end;
        next = events.after(last, HEARTBEAT)) {
      send(next, last);
      if (!next.events().isEmpty()) {
        last = next.events().getLast().number();
      }
    }
  }

  private byte[] reset(long last) {
    return bytes("id: %s\nevent: reset\ndata: {}\n\n".formatted(events.id(last)));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /// Each event as it is kept for all: no watcher gets a copy of its own.
  private void send(Events.Next next, long last) throws IOException {
    if (next.isBroken()) {
      out.write(reset(last));
    }
    if (next.events().isEmpty()) {
      out.write(bytes(":\n\n"));
    }
    for (var event : next.events()) {
      out.write(event.text());
    }
    out.flush();
  }

  private void send(byte[] text) throws IOException {
    out.write(text);
    out.flush();
  }
}
