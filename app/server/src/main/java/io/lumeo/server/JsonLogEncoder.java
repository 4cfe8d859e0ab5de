package io.lumeo.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import io.lumeo.common.text.UrlCredentialMasker;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Formats a log record as one line of JSON: time, level, logger, thread, request or task, message
/// and exception.
///
/// Any message, even from another host, stays one line and one field and cannot control a terminal.
/// Logback's JSON encoder passes bidirectional overrides and some line separators, and writes times
/// as milliseconds. `logback.xml` names this class.
public final class JsonLogEncoder extends EncoderBase<ILoggingEvent> {
  /// Unsafe for a terminal or a line: control characters, bidirectional overrides, line separators,
  /// lone surrogates and field delimiters.
  private static final Pattern SPECIAL =
      Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}\"\\\\]");

  private static final byte[] NOTHING = {};

  /// Called by Logback.
  public JsonLogEncoder() {}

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
      field(line, "error", summary(thrown));
      field(line, "trace", ThrowableProxyUtil.asString(thrown).strip());
    }
    return line.append("}\n").toString().getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public byte[] footerBytes() {
    return NOTHING;
  }

  /// The conventional lower-case name of a level.
  public static String level(Level level) {
    return level.equals(Level.WARN) ? "warning" : level.toString().toLowerCase(Locale.ROOT);
  }

  private static String summary(IThrowableProxy thrown) {
    var message = thrown.getMessage();
    return message == null ? thrown.getClassName() : thrown.getClassName() + ": " + message;
  }

  private static void field(StringBuilder line, String name, String text) {
    var value =
        SPECIAL
            .matcher(UrlCredentialMasker.mask(text))
            .replaceAll(special -> Matcher.quoteReplacement(escaped(special.group())));
    line.append(",\"").append(name).append("\":\"").append(value).append('"');
  }

  private static String escaped(String special) {
    return switch (special) {
      case "\"" -> "\\\"";
      case "\\" -> "\\\\";
      case "\n" -> "\\n";
      case "\t" -> "\\t";
      default -> special.chars().mapToObj("\\u%04x"::formatted).collect(Collectors.joining());
    };
  }
}
