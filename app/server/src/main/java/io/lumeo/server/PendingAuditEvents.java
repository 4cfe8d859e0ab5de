package io.lumeo.server;

import io.lumeo.agent.change.AuditIntent;
import io.lumeo.audit.AuditResult;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;

/// Events that cannot wait for the audit log, such as a client that opens its volume. Each is
/// logged at once, and audited as soon as the audit log works. Thread-safe.
final class PendingAuditEvents {
  private static final System.Logger LOG = System.getLogger(PendingAuditEvents.class.getName());
  private static final int MAX_EVENTS = 10_000;

  private final Queue<Event> events = new LinkedBlockingQueue<>(MAX_EVENTS);
  private final AtomicLong dropped = new AtomicLong();

  private record Event(AuditIntent intent, AuditResult result, String description) {}

  /// Never waits for [#flush].
  void add(AuditIntent intent, AuditResult result, String description) {
    LOG.log(System.Logger.Level.INFO, description);
    if (!events.offer(new Event(intent, result, description))) {
      dropped.incrementAndGet();
    }
  }

  /// Audits the events in order. One that fails stays queued.
  synchronized void flush(ServerAgentRuntime runtime) throws IOException {
    for (var event = events.peek(); event != null; event = events.peek()) {
      long missing = dropped.get();
      var note =
          missing == 0 ? "" : " (%d later events are only in the server's log)".formatted(missing);
      runtime.recordEvent(event.intent(), event.result(), event.description() + note);
      dropped.addAndGet(-missing);
      events.remove();
    }
  }
}
