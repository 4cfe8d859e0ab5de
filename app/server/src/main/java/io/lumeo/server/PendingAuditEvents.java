package io.lumeo.server;

import io.lumeo.audit.AuditResult;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.changes.AuditIntent;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.service.environment.LocalUser;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Events that cannot wait for the audit log, such as a client that opens its volume. Each is
/// logged at once. Until the audit log works, they are kept in a file in the pool's directory,
/// which the next server takes over. A crash may record one twice. Thread-safe.
final class PendingAuditEvents {
  private static final System.Logger LOG = System.getLogger(PendingAuditEvents.class.getName());
  private static final String FILE = "pending-audit.json";
  private static final int MAX_EVENTS = 10_000;
  private static final int MAX_BYTES = 64 << 20;

  private final Queue<Event> events = new LinkedBlockingQueue<>();
  private final AtomicLong dropped = new AtomicLong();
  private volatile Runnable listener = () -> {};

  /// The content of the file; null until it has been read. Guarded by this.
  private @Nullable List<Event> saved;

  record Event(Instant time, AuditIntent intent, AuditResult result, String description) {}

  /// @param onAdd must not block
  void setListener(Runnable onAdd) {
    listener = onAdd;
  }

  /// Adds a change of a volume's holders. Never blocks.
  void addHolderChange(String uuid, String description) {
    if (events.size() < MAX_EVENTS) {
      add(
          new AuditIntent("nbd", "local", "volume.holders", "", List.of(uuid)),
          AuditResult.DONE,
          description);
    } else {
      LOG.log(System.Logger.Level.INFO, description);
      dropped.incrementAndGet();
    }
  }

  /// Adds an action of the owner on the pool.
  void addPoolChange(String verb, AuditResult result, String description) {
    add(
        new AuditIntent(LocalUser.current().actor(), "local", verb, "", List.of("pools/pool")),
        result,
        description);
  }

  /// Audits the events in order. One that fails stays queued. Only one thread may call this at a
  /// time.
  void flush(ServerAgentRuntime runtime) throws IOException {
    for (var event = events.peek(); event != null; event = events.peek()) {
      long missing = dropped.get();
      var text =
          event.description()
              + (event.time().isBefore(Instant.now().minusSeconds(60))
                  ? " (at %s)".formatted(event.time())
                  : "")
              + (missing == 0
                  ? ""
                  : " (%d later events are only in the server's log)".formatted(missing));
      runtime.recordEvent(event.intent(), event.result(), text);
      dropped.addAndGet(-missing);
      events.remove(event);
    }
  }

  /// Makes the queued events durable. The first call also queues those of an earlier server.
  synchronized void save(Path directory) throws IOException {
    if (List.copyOf(events).equals(saved)) {
      return;
    }
    try (var trusted = TrustedDirectory.open(directory)) {
      if (saved == null) {
        saved =
            trusted.exists(FILE)
                ? JsonRecordMapper.listFromTree(
                    Json.read(trusted.readOwnedByCaller(FILE, MAX_BYTES)), Event.class)
                : List.of();
        events.addAll(saved);
        listener.run();
      }
      var current = List.copyOf(events);
      if (!current.isEmpty()) {
        trusted.write(
            FILE,
            Json.writeString(current).getBytes(StandardCharsets.UTF_8),
            TrustedDirectory.PRIVATE);
        trusted.flush();
      } else if (trusted.exists(FILE)) {
        trusted.delete(FILE);
      }
      saved = current;
    } catch (IOException e) {
      throw new IOException(
          "cannot keep audit events in %s: %s; free space, or move a damaged file away"
              .formatted(directory.resolve(FILE), ComponentSupervisor.reasonOf(e)),
          e);
    }
  }

  private void add(AuditIntent intent, AuditResult result, String description) {
    LOG.log(System.Logger.Level.INFO, description);
    events.add(new Event(Instant.now(), intent, result, description));
    listener.run();
  }
}
