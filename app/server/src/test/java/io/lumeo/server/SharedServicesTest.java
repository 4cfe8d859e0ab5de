package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The CLI and the REST API see the same state.
class SharedServicesTest {
  @TempDir Path directory;

  @Test
  void eachFrontEndEndsTheSilencesOfTheOther() throws Exception {
    try (var server = new ServerFixture(directory)) {
      var request =
          "{\"alert\": \"%s\", \"until\": \"2099-01-01T00:00:00Z\", \"comment\": \"console\"}"
              .formatted(server.awaitAlert().get("id"));
      var id = server.own("POST", "/api/v1/silences", request).field("id");
      assertThat(server.awaitAlert().get("silencedBy")).isEqualTo(id);
      assertThat(lumeo("alerts silences")).contains(id);
      lumeo("alerts unsilence " + id);
      assertThat(server.awaitAlert().get("silencedBy")).isNull();

      server.own("POST", "/api/v1/silences", request);
      lumeo("alerts unsilence --on local --rule pool-metadata-full");
      assertThat(server.own("GET", "/api/v1/silences", "").body()).isEqualTo("[]");

      lumeo("alerts silence --for 1h --on local --reason command");
      var path = "/api/v1/silences/" + server.awaitAlert().get("silencedBy");
      assertThat(server.own("DELETE", path, "").status()).isEqualTo(204);
      assertThat(lumeo("alerts silences")).doesNotContain("command");
    }
  }

  @Test
  void silenceFromTheCommandLineReachesTheEventStream() throws Exception {
    try (var server = new ServerFixture(directory);
        var events = server.events()) {
      server.awaitAlert();
      lumeo("alerts silence --for 1h --on local --reason command");

      var silenced = "\"silencedBy\":\"%s\"".formatted(server.awaitAlert().get("silencedBy"));
      assertThat(events.anyMatch(line -> line.contains(silenced))).isTrue();
    }
  }

  @Test
  void theConsoleEndsASilenceOfTheFirstRelease() throws Exception {
    var file = Files.createDirectories(directory.resolve("conf.d")).resolve("silences.yaml");
    Files.writeString(
        file,
        "alerts: {silences: [{host: local, until: '2099-01-01T00:00:00Z', author: a, reason: b}]}");
    try (var server = new ServerFixture(directory)) {
      var path = "/api/v1/silences/" + server.awaitAlert().get("silencedBy");
      assertThat(server.own("GET", "/api/v1/silences", "").body())
          .contains("\"isConfigured\":false");
      assertThat(server.own("DELETE", path, "").status()).isEqualTo(204);
      assertThat(server.own("GET", "/api/v1/silences", "").body()).isEqualTo("[]");
    }
  }

  private String lumeo(String command) {
    var outcome = LumeoInProcess.run(command + " --config DIR/lumeo.yaml", directory);
    assertThat(outcome.exitCode()).as(outcome.output()).isZero();
    return outcome.output();
  }
}
