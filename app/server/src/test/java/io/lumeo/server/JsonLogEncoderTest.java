package io.lumeo.server;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import io.lumeo.common.json.Json;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class JsonLogEncoderTest {
  private static LoggingEvent record(Level level, String message) {
    return record(level, message, Map.of());
  }

  private static LoggingEvent record(Level level, String message, Map<String, String> about) {
    var record = new LoggingEvent();
    record.setLevel(level);
    record.setMessage(message);
    record.setLoggerName("io.lumeo.thin.ThinPool");
    record.setThreadName("main");
    record.setMDCPropertyMap(about);
    record.setInstant(Instant.parse("2026-11-27T12:00:00.123456Z"));
    return record;
  }

  private static String line(LoggingEvent record) {
    return new String(new JsonLogEncoder().encode(record), StandardCharsets.UTF_8);
  }

  /// Parses a line independently of the encoder.
  private static Map<?, ?> fields(LoggingEvent record) throws IOException {
    var line = line(record);
    assertThat(line).endsWith("}\n").hasLineCount(1);
    return (Map<?, ?>) requireNonNull(Json.read(line.getBytes(StandardCharsets.UTF_8)));
  }

  @Test
  void aRecordIsALineOfJson() throws IOException {
    var record = record(Level.WARN, "the pool 'a \"b\"' is full", Map.of("request", "17"));

    assertThat(line(record))
        .isEqualTo(
            "{\"time\":\"2026-11-27T12:00:00.123Z\",\"level\":\"warning\","
                + "\"logger\":\"io.lumeo.thin.ThinPool\",\"thread\":\"main\",\"request\":\"17\","
                + "\"message\":\"the pool 'a \\\"b\\\"' is full\"}\n");
    assertThat(fields(record(Level.ERROR, "x")).get("level")).isEqualTo("error");
    assertThat(fields(record(Level.DEBUG, "x")).get("level")).isEqualTo("debug");
  }

  @Test
  void exceptionIsAFieldNotExtraLines() throws IOException {
    var record = record(Level.ERROR, "GET /metrics failed");
    var thrown = new IOException("no\nway", new IllegalStateException("deep"));
    record.setThrowableProxy(new ThrowableProxy(thrown));

    var fields = fields(record);

    assertThat(fields.keySet()).hasToString("[time, level, logger, thread, message, error, trace]");
    assertThat(fields.get("error")).isEqualTo("java.io.IOException: no\nway");
    assertThat((String) fields.get("trace"))
        .contains("at " + JsonLogEncoderTest.class.getName())
        .contains("Caused by: java.lang.IllegalStateException: deep");
  }

  @SeededTest(seeds = 200)
  void anyMessageIsOneLineAndIsReadAgain(Random random) throws IOException {
    var message = new StringBuilder();
    for (int i = random.nextInt(30); i > 0; i--) {
      message.appendCodePoint(random.nextInt(random.nextBoolean() ? 0x80 : 0x2100));
    }
    var record = record(Level.INFO, message.toString());

    assertThat(fields(record).get("message")).isEqualTo(message.toString());
    assertThat(line(record)).doesNotContainPattern("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}&&[^\n]]");
  }

  @Test
  void thePasswordOfAUrlIsNotLogged() throws IOException {
    var record = record(Level.WARN, "https://ann:hunter2@db does not answer");
    assertThat(fields(record).get("message")).isEqualTo("https://ann:***@db does not answer");
  }
}
