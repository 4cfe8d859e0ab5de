package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import io.lumeo.block.StorageException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("a process has one log file")
class ServerLogTest {
  @TempDir Path directory;

  @Test
  void theFileGetsEverythingAndTheConsoleOnlyWarnings() throws IOException {
    var context = new LoggerContext();
    context.setMDCAdapter(new LogbackMDCAdapter());
    var appender = new ConsoleOrFileAppender();
    appender.setContext(context);
    appender.setEncoder(new JsonLogEncoder());
    appender.start();
    var console = new ByteArrayOutputStream();
    appender.setOutputStream(console);
    var logger = context.getLogger("test");
    logger.setLevel(Level.INFO);
    logger.addAppender(appender);

    try (var log = ServerLog.begin(directory)) {
      logger.info("starting");
      assertThat(directory).isEmptyDirectory();
      log.open();
      logger.warn("nearly full");
    }
    logger.info("afterwards");

    assertThat(directory.resolve(ServerLog.NAME)).content().contains("starting", "nearly full");
    assertThat(console.toString(StandardCharsets.UTF_8))
        .startsWith("warning: nearly full\n{")
        .contains("afterwards")
        .doesNotContain("starting");
  }

  @Test
  void itIsBounded() throws IOException {
    try (var log = ServerLog.begin(directory)) {
      log.open();
      for (int i = 0; i < 5; i++) {
        log.write(new byte[ServerLog.MAX_BYTES / 2]);
      }
    }
    assertThat(directory.resolve(ServerLog.NAME)).hasSize(ServerLog.MAX_BYTES / 2);
    assertThat(directory.resolve(ServerLog.NAME + ".1")).hasSize(ServerLog.MAX_BYTES);
  }

  @Test
  void aLinkIsNotFollowed() throws IOException {
    Files.createSymbolicLink(directory.resolve(ServerLog.NAME), directory.resolve("victim"));
    try (var log = ServerLog.begin(directory)) {
      assertThatThrownBy(log::open).isInstanceOf(StorageException.Denied.class);
    }
    assertThat(directory.resolve("victim")).doesNotExist();
  }
}
