package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.service.environment.ProcessEnvironment;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EarlyEventsTest {
  @TempDir Path directory;

  @Test
  void changesBeforeFirstAgentPollAreReported() throws Exception {
    var own = new PoolDirectoryConfig(directory);
    own.read();
    try (var server =
        LumeoServer.start(
            ServerOptions.onFreePorts(directory),
            pool ->
                Optional.of(
                    ServerAgentRuntime.open(
                        own.file(), own.read(), ProcessEnvironment.real(), pool)))) {
      var events =
          URI.create("http://127.0.0.1:%d/api/v1/events".formatted(server.restAddress().getPort()))
              .toURL()
              .openConnection();
      events.setRequestProperty(
          "Authorization", "Bearer " + Files.readString(directory.resolve("token")).strip());
      try (var lines =
          new BufferedReader(
              new InputStreamReader(events.getInputStream(), StandardCharsets.UTF_8))) {
        assertThat(lines.readLine()).as("somebody watches").startsWith("retry:");
        try (var api =
            new ApiClient("http://127.0.0.1:" + server.restAddress().getPort(), directory)) {
          api.ask(
              "POST", "/systems/local/volumes", "{\"name\": \"early\", \"sizeBytes\": 1048576}");
        }
        server.startManagement();
        var isTold =
            lines
                .lines() // the stream ends only with the server, so stop at the first match
                .anyMatch(line -> line.startsWith("data:") && line.contains("\"early\""));
        assertThat(isTold).isTrue();
      }
    }
  }
}
