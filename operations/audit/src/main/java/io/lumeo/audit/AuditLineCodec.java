package io.lumeo.audit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.common.Sha256;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The canonical JSON line of a record: fixed key order, no blanks, empty values left out. The hash
/// covers the bytes up to `,"hash":`, so a checker need not parse the content.
///
/// Control characters, line separators and direction marks are escaped, so a name cannot forge a
/// line. [Json] would leave some of them as they are, which is why it only reads here.
final class AuditLineCodec {
  /// A record that is longer is shortened before it is written.
  static final int MAX_BYTES = 1 << 20;

  private static final Pattern HEAD = Pattern.compile("\\{\"seq\":([0-9]{1,18}),");
  private static final Pattern TAIL =
      Pattern.compile("(,\"prevHash\":\"(.{64})\"),\"hash\":\"(.{64})\"}");
  private static final int TAIL_BYTES = ",\"prevHash\":\"\",\"hash\":\"\"}".length() + 2 * 64;

  /// The fields that are left out when they have these values.
  private static final Map<String, Object> EMPTY =
      Map.ofEntries(
          Map.entry("system", ""),
          Map.entry("targets", List.of()),
          Map.entry("decision", ""),
          Map.entry("executed", List.of()),
          Map.entry("ms", 0L),
          Map.entry("before", Map.of()),
          Map.entry("after", Map.of()),
          Map.entry("backup", ""),
          Map.entry("reason", ""));

  /// The fields of a line before its hash, in their order.
  private record Fields(
      long seq,
      String id,
      Instant time,
      String actor,
      String source,
      String verb,
      String system,
      List<String> targets,
      String decision,
      List<Command> executed,
      long ms,
      SortedMap<String, String> before,
      SortedMap<String, String> after,
      String backup,
      AuditResult result,
      String reason,
      String prevHash) {}

  private record Command(List<String> argv, int exit, long ms) {}

  /// The hash chain fields of a line.
  record ChainLink(long sequence, String previousHash, String hash) {}

  private AuditLineCodec() {}

  /// Encodes a record, without the line terminator.
  static byte[] write(
      long sequence, String id, Instant time, AuditEntry entry, String previousHash) {
    var executed =
        entry.executed().stream()
            .map(one -> new Command(one.argv(), one.exit(), one.duration().toMillis()));
    var fields =
        JsonRecordMapper.fields(
            new Fields(
                sequence,
                id,
                time,
                entry.actor(),
                entry.source(),
                entry.verb(),
                entry.system(),
                entry.targets(),
                entry.decision(),
                executed.toList(),
                entry.duration().toMillis(),
                entry.before(),
                entry.after(),
                entry.backup().orElse(""),
                entry.result(),
                entry.reason(),
                previousHash));
    EMPTY.forEach((key, empty) -> {
      if (!key.equals("ms") || entry.duration().isZero()) { // less than 1 ms is written as 0
        fields.remove(key, empty);
      }
    });
    var json = json(fields);
    var hashed = json.substring(0, json.length() - 1);
    return (hashed + ",\"hash\":\"" + Sha256.hex(hashed) + "\"}").getBytes(UTF_8);
  }

  private static String json(@Nullable Object tree) {
    return switch (tree) {
      case Map<?, ?> map ->
          map.entrySet().stream()
              .map(field -> json(field.getKey()) + ":" + json(field.getValue()))
              .collect(Collectors.joining(",", "{", "}"));
      case List<?> list ->
          list.stream().map(AuditLineCodec::json).collect(Collectors.joining(",", "[", "]"));
      case String text -> quoted(text);
      case null, default -> String.valueOf(tree);
    };
  }

  /// Quotes and escapes a string.
  static String quoted(String text) {
    var quoted = new StringBuilder("\"");
    for (int c : text.codePoints().toArray()) {
      if (c == '"' || c == '\\') {
        quoted.append('\\').append((char) c);
      } else if (isHarmless(c)) {
        quoted.appendCodePoint(c);
      } else if (Character.getType(c) == Character.SURROGATE) {
        quoted.append('\uFFFD'); // an unpaired surrogate is invalid in JSON and UTF-8
      } else {
        for (var unit : Character.toChars(c)) {
          quoted.append("\\u%04x".formatted((int) unit));
        }
      }
    }
    return quoted.append('"').toString();
  }

  private static boolean isHarmless(int c) {
    return switch ((byte) Character.getType(c)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.SURROGATE,
          Character.PRIVATE_USE,
          Character.UNASSIGNED,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          false;
      default -> true;
    };
  }

  /// Returns the chain fields of a line, if it is complete and its hash matches.
  static Optional<ChainLink> link(byte[] line) {
    var text = new String(line, ISO_8859_1); // one character for each byte
    var head = HEAD.matcher(text);
    var tail = TAIL.matcher(text).region(Math.max(0, line.length - TAIL_BYTES), line.length);
    return head.lookingAt()
            && tail.matches()
            && tail.group(3).equals(Sha256.hex(Arrays.copyOf(line, tail.end(1))))
        ? Optional.of(new ChainLink(Long.parseLong(head.group(1)), tail.group(2), tail.group(3)))
        : Optional.empty();
  }

  /// The record in a line.
  ///
  /// @throws IllegalArgumentException if it is not one
  static AuditRecord read(String line) {
    try {
      var tree = new HashMap<Object, Object>(EMPTY);
      if (Json.readOutput("lumeo", line) instanceof Map<?, ?> written) {
        tree.putAll(written);
      }
      var hash = String.valueOf(tree.remove("hash"));
      return record(JsonRecordMapper.fromStoredTree(tree, Fields.class), hash);
    } catch (InvalidJsonException e) {
      throw new IllegalArgumentException("invalid audit record: " + e.getMessage(), e);
    }
  }

  private static AuditRecord record(Fields line, String hash) {
    var executed =
        line.executed.stream()
            .map(one -> new ExecutedCommand(one.argv, one.exit, Duration.ofMillis(one.ms)));
    var entry =
        new AuditEntry(
            line.actor,
            line.source,
            line.verb,
            line.system,
            line.targets,
            line.decision,
            executed.toList(),
            Duration.ofMillis(line.ms),
            line.before,
            line.after,
            Optional.of(line.backup).filter(file -> !file.isEmpty()),
            line.result,
            line.reason);
    return new AuditRecord(line.seq, line.id, line.time, entry, line.prevHash, hash);
  }
}
