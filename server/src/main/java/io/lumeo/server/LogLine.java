package io.lumeo.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import io.lumeo.storage.UrlCredentials;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Locale;
import java.util.regex.Pattern;

/// A record of the log as one line of JSON, of which programs can make sense: time and level, who
/// says it, on which thread and for which request or task, the message, and what was thrown with
/// it.
///
/// Whatever is in a message, from other hosts too, it stays one line and one field, and tells a
/// terminal nothing. Logback's own encoder of JSON lets through what turns the direction of writing
/// and what some programs take for the end of a line, and counts milliseconds. Logback makes this
/// one, by the name in `logback.xml`.
public final class LogLine extends EncoderBase<ILoggingEvent> {
  /// What must not reach a terminal or end a line: control characters, those that turn the
  /// direction of writing, separators of lines, halves of characters, and what ends a field.
  private static final Pattern SPECIAL =
      Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}\"\\\\]");

  private static final byte[] NOTHING = {};

  /// As Logback makes it.
  public LogLine() {}

  @Override
  public byte[] headerBytes() {
    return NOTHING;
  }

  @Override
  public byte[] encode(ILoggingEvent record) {
    var time = Instant.ofEpochMilli(record.getTimeStamp());
    var line = new StringBuilder("{\"time\":\"").append(time).append('"');
    field(line, "level", level(record.getLevel()));
    field(line, "logger", record.getLoggerName());
    field(line, "thread", record.getThreadName());
    record.getMDCPropertyMap().forEach((name, value) -> field(line, name, value));
    field(line, "message", String.valueOf(record.getFormattedMessage()));
    var thrown = record.getThrowableProxy();
    if (thrown != null) {
      field(line, "error", words(thrown));
      field(line, "trace", ThrowableProxyUtil.asString(thrown).strip());
    }
    return line.append("}\n").toString().getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public byte[] footerBytes() {
    return NOTHING;
  }

  /// In the words of other logs.
  private static String level(Level level) {
    return level.equals(Level.WARN) ? "warning" : level.toString().toLowerCase(Locale.ROOT);
  }

  private static String words(IThrowableProxy thrown) {
    var message = thrown.getMessage();
    return message == null ? thrown.getClassName() : thrown.getClassName() + ": " + message;
  }

  private static void field(StringBuilder line, String name, String said) {
    var value = UrlCredentials.masked(said);
    line.append(",\"").append(name).append("\":\"");
    var special = SPECIAL.matcher(value);
    int done = 0;
    while (special.find()) {
      line.append(value, done, special.start()).append(escaped(special.group()));
      done = special.end();
    }
    line.append(value, done, value.length()).append('"');
  }

  private static String escaped(String special) {
    return switch (special) {
      case "\"" -> "\\\"";
      case "\\" -> "\\\\";
      case "\n" -> "\\n";
      case "\t" -> "\\t";
      default -> {
        var units = new StringBuilder();
        special.chars().forEach(unit -> units.append("\\u%04x".formatted(unit)));
        yield units.toString();
      }
    };
  }
}
