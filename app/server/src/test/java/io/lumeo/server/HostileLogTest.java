package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.AppenderBase;
import io.lumeo.accounts.AccountService;
import io.lumeo.common.json.Json;
import io.lumeo.rest.RestServer;
import io.lumeo.service.client.OwnerAccessToken;
import io.lumeo.state.StateDatabase;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/// Verifies that clients cannot inject lines or terminal escapes into the server log.
///
/// The audit log is unwritable here, so its records go to the server log. Request logging is
/// enabled.
class HostileLogTest {
  private static final String FORGED = "a\n{\"level\":\"info\"}\r\u001b[2J\u0085\u2028b";

  @TempDir Path directory;

  private final List<String> lines = new CopyOnWriteArrayList<>();
  private final List<Logger> loggers =
      Stream.of("io.lumeo.rest", "io.helidon")
          .map(name -> (Logger) LoggerFactory.getLogger(name))
          .toList();
  private final Appender<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent record) {
          lines.add(new String(new JsonLogEncoder().encode(record), StandardCharsets.UTF_8));
        }
      };

  @BeforeEach
  void listen() {
    appender.start();
    for (var logger : loggers) {
      logger.setLevel(Level.DEBUG);
      logger.setAdditive(false);
      logger.addAppender(appender);
    }
  }

  @AfterEach
  void leave() {
    for (var logger : loggers) {
      logger.setLevel(null);
      logger.setAdditive(true);
      logger.detachAppender(appender);
    }
  }

  @Test
  void whateverIsSentEachLineIsOneObject() throws Exception {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (var database = StateDatabase.open(directory.resolve("state.db"));
        var server =
            RestServer.builder(address, OwnerAccessToken.readOrCreate(directory), "test", "0.0")
                .accounts(AccountService.open(database, Clock.systemUTC()))
                .auditor(_ -> {
                  throw new IOException("the disk is full");
                })
                .start();
        var api = new ApiClient("http://127.0.0.1:" + server.address().getPort(), directory)) {
      api.send("DELETE", "/users/" + ApiClient.part(FORGED), "", "X-Said", "c\u0085{\"d\":1}");
      var user = Json.writeString(FORGED);
      api.send("POST", "/session", "{\"user\": %s, \"password\": \"a guess\"}".formatted(user));
    }

    assertThat(lines)
        .allSatisfy(line -> {
          assertThat(line).doesNotContainPattern("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}&&[^\n]]");
          assertThat(line).hasLineCount(1);
        });
    var records = lines.stream().map(line -> (Map<?, ?>) ServerFixture.tree(line)).toList();
    var messages = records.stream().map(record -> String.valueOf(record.get("message"))).toList();
    assertThat(messages)
        .anyMatch(message ->
            message.contains("cannot write audit event") && message.contains("users/" + FORGED))
        .anyMatch(message -> message.contains("user '" + FORGED))
        .anyMatch(message -> message.contains("X-Said"));
    assertThat(records)
        .filteredOn(
            record -> String.valueOf(record.get("message")).contains("cannot write audit event"))
        .extracting(record -> (Object) record.get("request"))
        .hasSize(2)
        .doesNotContainNull()
        .doesNotHaveDuplicates();
  }
}
