package io.lumeo.cluster.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Writes a node's audit and access logs as JSON lines. The file is reopened for each line, so it
/// can be rotated without a signal. Audit entries also go to the node's regular log. Callers never
/// wait for the disk: excess entries are dropped and counted.
final class RequestLogWriter implements RequestLog {
  /// Keeps unauthenticated clients from filling the disk.
  static final int MAX_ANONYMOUS_PER_MINUTE = 100;

  /// Entries of one kind that wait for the writer.
  static final int MAX_QUEUED = 4096;

  private static final int MAX_ANONYMOUS_FIELD_LENGTH = 80;

  /// Characters that take more than one byte in JSON.
  private static final Pattern NOT_ONE_BYTE = Pattern.compile("[^ -~]|[\"\\\\]");

  private static final System.Logger LOG = System.getLogger(RequestLogWriter.class.getName());

  /// Characters that are valid in JSON strings but affect terminals or line-based readers.
  private static final Pattern UNSAFE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

  private final @Nullable Path directory;
  private final String node;
  private final InstantSource clock;
  private final Executor writer;
  private final Map<Kind, Backlog> backlogs =
      Map.of(Kind.AUDIT, new Backlog(), Kind.ACCESS, new Backlog());

  // Guarded by this.
  private Instant minute = Instant.MIN;
  private int anonymousCount;

  // Confined to the writer thread.
  private Instant warnedAt = Instant.MIN;

  /// A queue limit per log, so that access entries cannot displace audit entries.
  private record Backlog(Semaphore permits, AtomicLong omitted) {
    Backlog() {
      this(new Semaphore(MAX_QUEUED), new AtomicLong());
    }
  }

  /// @param directory null if the node has none for logs
  /// @param writer runs one task at a time, in their order
  RequestLogWriter(@Nullable Path directory, String node, InstantSource clock, Executor writer) {
    this.directory = directory;
    this.node = node;
    this.clock = clock;
    this.writer = writer;
  }

  @Override
  public synchronized void add(Entry submitted) {
    var entry = submitted.who() == null ? sanitizeAnonymous(submitted) : submitted;
    if (directory == null && entry.kind() == Kind.ACCESS) {
      return;
    }
    var now = clock.instant().truncatedTo(ChronoUnit.MILLIS);
    if (!now.truncatedTo(ChronoUnit.MINUTES).equals(minute)) {
      minute = now.truncatedTo(ChronoUnit.MINUTES);
      anonymousCount = 0;
    }
    var backlog = Objects.requireNonNull(backlogs.get(entry.kind()));
    if ((entry.who() == null && ++anonymousCount > MAX_ANONYMOUS_PER_MINUTE)
        || !backlog.permits().tryAcquire()) {
      backlog.omitted().incrementAndGet();
      return;
    }
    writer.execute(() -> {
      backlog.permits().release();
      long omitted = backlog.omitted().getAndSet(0);
      if (!write(now, line(now, entry, omitted), entry.kind())) {
        backlog.omitted().addAndGet(omitted + 1);
      }
    });
  }

  /// Truncates an anonymous entry and keeps it out of the long-lived audit log.
  private static Entry sanitizeAnonymous(Entry entry) {
    var details = new LinkedHashMap<String, Object>(entry.details());
    details.replaceAll((_, value) -> value instanceof String text ? truncate(text) : value);
    return new Entry(
        Kind.ACCESS,
        null,
        entry.via(),
        truncate(entry.action()),
        truncate(entry.target()),
        entry.result(),
        details);
  }

  private static String truncate(String text) {
    var start = text.substring(0, Math.min(text.length(), MAX_ANONYMOUS_FIELD_LENGTH));
    return NOT_ONE_BYTE.matcher(start).replaceAll("?");
  }

  private boolean write(Instant now, String line, Kind kind) {
    if (kind == Kind.AUDIT) {
      LOG.log(Level.INFO, "audit: " + line);
    }
    if (directory == null) {
      return true;
    }
    var file = directory.resolve("%s.%s.jsonl".formatted(node, JsonRecordMapper.enumName(kind)));
    try (var out = new FileOutputStream(file.toFile(), true)) {
      out.write((line + "\n").getBytes(UTF_8));
      return true;
    } catch (IOException e) {
      if (now.isAfter(warnedAt.plusSeconds(60))) {
        warnedAt = now;
        LOG.log(Level.WARNING, "cannot write to {0}, dropping entries: {1}", file, e.getMessage());
      }
      return false;
    }
  }

  private static String line(Instant now, Entry entry, long omitted) {
    var fields = new LinkedHashMap<String, @Nullable Object>();
    fields.put("time", now.toString());
    fields.putAll(JsonRecordMapper.fields(entry));
    fields.remove("kind");
    if (omitted > 0) {
      fields.put("omitted", omitted);
    }
    return UNSAFE.matcher(Json.writeString(fields)).replaceAll(found -> escaped(found.group()));
  }

  /// As a replacement, in which a backslash is doubled.
  private static String escaped(String character) {
    var text = new StringBuilder();
    character.chars().forEach(unit -> text.append("\\\\u%04x".formatted(unit)));
    return text.toString();
  }
}
