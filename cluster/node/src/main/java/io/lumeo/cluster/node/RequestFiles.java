package io.lumeo.cluster.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.storage.Json;
import io.lumeo.storage.Records;
import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A node's audit log and access log, as lines of JSON. A file is opened for each line, so it can
/// be rotated without a signal. What is audited goes to the node's ordinary log too.
final class RequestFiles implements RequestLog {
  /// Whoever reaches a port could otherwise fill the disk.
  static final int STRANGERS_A_MINUTE = 100;

  private static final System.Logger LOG = System.getLogger(RequestFiles.class.getName());

  /// What JSON allows in a text, and a terminal or a reader of lines would obey.
  private static final Pattern UNSAFE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

  private final @Nullable Path folder;
  private final String node;
  private final InstantSource clock;

  // Guarded by this.
  private final Map<Kind, Long> omitted = new EnumMap<>(Kind.class);
  private Instant minute = Instant.MIN;
  private int strangers;
  private boolean hasWarned;

  /// @param folder null if the node has none for logs
  RequestFiles(@Nullable Path folder, String node, InstantSource clock) {
    this.folder = folder;
    this.node = node;
    this.clock = clock;
  }

  @Override
  public synchronized void add(Entry entry) {
    if (folder == null && entry.kind() == Kind.ACCESS) {
      return;
    }
    var now = clock.instant().truncatedTo(ChronoUnit.MILLIS);
    if (!now.truncatedTo(ChronoUnit.MINUTES).equals(minute)) {
      minute = now.truncatedTo(ChronoUnit.MINUTES);
      strangers = 0;
      hasWarned = false;
    }
    if ((entry.who() == null && ++strangers > STRANGERS_A_MINUTE) || !write(now, entry)) {
      omitted.merge(entry.kind(), 1L, Long::sum);
    } else {
      omitted.remove(entry.kind());
    }
  }

  private boolean write(Instant now, Entry entry) {
    var line = line(now, entry);
    if (entry.kind() == Kind.AUDIT) {
      LOG.log(Level.INFO, "audit: " + line);
    }
    if (folder == null) {
      return true;
    }
    var file = folder.resolve("%s.%s.jsonl".formatted(node, Records.word(entry.kind())));
    try (var out = new FileOutputStream(file.toFile(), true)) {
      out.write((line + "\n").getBytes(UTF_8));
      return true;
    } catch (IOException e) {
      if (!hasWarned) {
        hasWarned = true;
        LOG.log(Level.WARNING, "requests are left out of {0}: {1}", file, e.getMessage());
      }
      return false;
    }
  }

  private String line(Instant now, Entry entry) {
    var fields = new LinkedHashMap<String, @Nullable Object>();
    fields.put("time", now.toString());
    fields.putAll(Records.fields(entry));
    fields.remove("kind");
    if (omitted.containsKey(entry.kind())) {
      fields.put("omitted", omitted.get(entry.kind()));
    }
    return UNSAFE.matcher(Json.text(fields)).replaceAll(found -> escaped(found.group()));
  }

  /// As a replacement, in which a backslash is doubled.
  private static String escaped(String character) {
    var text = new StringBuilder();
    character.chars().forEach(unit -> text.append("\\\\u%04x".formatted(unit)));
    return text.toString();
  }
}
