package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The CLI and the REST API see the same state.
class SharedServicesTest {

  private static final String STORED_NAME = "\\blocal\\b";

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

  @Test
  void peopleSeeTheServedPoolByItsDirectoryAndProgramsByItsName() throws Exception {
    try (var server = new ServerFixture(directory)) {
      var alert = server.awaitAlert();
      assertThat(alert.get("system")).isEqualTo("local");
      assertThat(alert.get("summary")).asString().contains(" on " + directory);
      var doctor = "doctor --dir %s --config %1$s/lumeo.yaml".formatted(directory);
      assertThat(alert.get("next")).asString().contains(doctor);
      assertThat(LumeoInProcess.run(doctor, directory).output()).contains(" on " + directory);
      lumeo("policy add vol0 --daily --name p");

      for (var command :
          List.of(
              "policy run p",
              "policy show p",
              "policy explain",
              "alerts list",
              "doctor",
              "doctor --nagios",
              "forecast",
              "auto-extend explain",
              "report",
              "volume create new 1M --dry-run -o wide")) {
        assertThat(LumeoInProcess.run(command + " --dir DIR", directory).output())
            .as(command)
            .contains(directory.toString())
            .doesNotContainPattern(STORED_NAME);
      }
      for (var command : List.of("policy list", "audit list", "system show", "pool list")) {
        assertThat(lumeo(command)).as(command).doesNotContainPattern(STORED_NAME);
      }
      assertThat(lumeo("policy explain -o json")).contains("\"host\" : \"local\"");
    }
  }

  private String lumeo(String command) {
    var outcome = LumeoInProcess.run(command + " --config DIR/lumeo.yaml", directory);
    assertThat(outcome.exitCode()).as(outcome.output()).isZero();
    return outcome.output();
  }
}
