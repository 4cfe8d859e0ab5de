package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.JobRunHistory;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.state.StateDatabase;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Kills a server during a policy run. The next server must finish the run and report it.
@Execution(ExecutionMode.CONCURRENT)
class KilledRunIT {
  private static final Pattern ADDRESS = Pattern.compile("http://127\\.0\\.0\\.1:\\d+");

  @TempDir Path scratch;

  @Test
  void theRunIsBroughtToAnEndAndTheApiShowsIt() throws Exception {
    var pool = Files.createDirectory(scratch.resolve("pool"));
    var own = new PoolDirectoryConfig(pool);
    var state = own.read().state();
    // On its first run, the hook blocks on a pipe.
    var policy =
        """
        policies:
          - id: hourly
            volumes: [{name: vol0}]
            schedule: '@hourly'
            retention: {daily: 1, weekly: 0, monthly: 0, minKeep: 1}
            before:
              - command: [/bin/sh, -c, '[ -e %1$s/begun ] || { touch %1$s/begun; exec cat %1$s/pipe; }']
        """
            .formatted(scratch);
    Files.writeString(own.file(), Files.readString(own.file()) + policy);
    missARun(state);
    assertThat(new ProcessBuilder("mkfifo", scratch.resolve("pipe").toString()).start().waitFor())
        .isZero();

    try (var killed = LumeoProcess.up(pool)) {
      killed.awaitTrue(() -> Files.exists(scratch.resolve("begun")));
      assertThat(get(killed, pool, "/policies/hourly")).contains("\"result\":null");
      killed.kill();
    }
    Files.newOutputStream(scratch.resolve("pipe")).close(); // releases the orphaned hook

    try (var next = LumeoProcess.up(pool)) {
      next.awaitTrue(() -> get(next, pool, "/policies/hourly").contains("\"result\":\"done\""));
      assertThat(get(next, pool, "/systems/local/snapshots").split("\"policy\":\"hourly\"", -1))
          .as("one snapshot")
          .hasSize(2);
      assertThat(get(next, pool, "/audit?verb=snapshot.create")).contains("\"result\":\"done\"");
      assertThat(next.signal("TERM")).as(next.log()).isZero();
    }
  }

  /// Simulates a run missed during downtime, which the server catches up on immediately.
  private static void missARun(Path state) throws Exception {
    Files.createDirectories(state);
    try (var database = StateDatabase.open(state.resolve("state.db"))) {
      JobRunHistory.open(database)
          .handledUpTo(
              RecurringHostJob.snapshot("hourly"),
              "local",
              Instant.now().minus(Duration.ofHours(2)));
    }
  }

  private static String get(LumeoProcess server, Path directory, String path) throws Exception {
    var address = ADDRESS.matcher(server.log());
    assertThat(address.find()).as(server.log()).isTrue();
    try (var client = HttpClient.newHttpClient()) {
      var request =
          HttpRequest.newBuilder(URI.create(address.group() + "/api/v1" + path))
              .header(
                  "Authorization", "Bearer " + Files.readString(directory.resolve("token")).strip())
              .build();
      return client
          .send(request, BodyHandlers.ofString())
          .body()
          .replaceAll("\\s*([:,])\\s*", "$1");
    }
  }
}
