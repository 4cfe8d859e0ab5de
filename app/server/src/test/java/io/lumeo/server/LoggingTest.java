package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.RepositoryPaths;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ListResourceBundle;
import java.util.Properties;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/// Verifies that output from every logging API follows the shipped logging configuration.
@Isolated("what is written to standard error")
class LoggingTest {
  private final PrintStream before = System.err;
  private final ByteArrayOutputStream written = new ByteArrayOutputStream();

  @BeforeEach
  void listen() {
    System.setErr(new PrintStream(written, true, StandardCharsets.UTF_8));
  }

  @AfterEach
  void leave() {
    System.setErr(before);
  }

  private String written() {
    return written.toString(StandardCharsets.UTF_8);
  }

  @Test
  void lumeoLogsFromInfoAndLibrariesFromWarning() {
    var ours = System.getLogger("io.lumeo.thin.ThinPool");
    var theirs = System.getLogger("io.helidon.webserver");

    ours.log(System.Logger.Level.INFO, "{0} of {1} blocks", 1, 2);
    ours.log(System.Logger.Level.DEBUG, "a detail");
    theirs.log(System.Logger.Level.INFO, "started");
    theirs.log(System.Logger.Level.WARNING, "slow", new IOException("why"));

    assertThat(written().lines())
        .satisfiesExactly(
            line ->
                assertThat(line)
                    .contains("\"level\":\"info\",\"logger\":\"io.lumeo.thin.ThinPool\"")
                    .contains("\"message\":\"1 of 2 blocks\"}"),
            line ->
                assertThat(line)
                    .contains("\"level\":\"warning\",\"logger\":\"io.helidon.webserver\"")
                    .contains("\"message\":\"slow\",\"error\":\"java.io.IOException: why\""));
  }

  @Test
  void resourceBundleMessagesAreResolved() {
    var words =
        new ListResourceBundle() {
          @Override
          protected Object[][] getContents() {
            return new Object[][] {{"full", "{0} is full"}};
          }
        };

    System.getLogger("io.lumeo").log(System.Logger.Level.ERROR, words, "full", "tank");

    assertThat(written()).contains("\"message\":\"tank is full\"}");
  }

  /// The PostgreSQL driver and the mail library use JDK logging.
  @Test
  void jdkLogMessagesAreForwarded() throws Exception {
    var configuration =
        RepositoryPaths.path(Path.of("app/server/src/main/lumeo/logging.properties"));
    var properties = new Properties();
    try (var text = Files.newBufferedReader(configuration)) {
      properties.load(text);
    }
    var handler = Class.forName(properties.getProperty("handlers"));
    var record = new LogRecord(java.util.logging.Level.WARNING, "a certificate has ended");
    record.setLoggerName("org.postgresql");

    ((Handler) handler.getConstructor().newInstance()).publish(record);

    assertThat(written())
        .contains("\"level\":\"warning\",\"logger\":\"org.postgresql\"")
        .contains("\"message\":\"a certificate has ended\"}");
  }
}
