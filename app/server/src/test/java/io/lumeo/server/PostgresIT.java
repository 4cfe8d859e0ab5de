package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.rig.PostgresServer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Tests moving a server's state from a file to PostgreSQL with one setting.
@Execution(ExecutionMode.CONCURRENT)
class PostgresIT {
  private static final Pattern ADDRESS = Pattern.compile("http://127\\.0\\.0\\.1:\\d+");

  @TempDir Path directory;

  @Test
  void stateSurvivesSwitchToPostgresAndKill() throws Exception {
    write("");
    try (var before = serve()) {
      var token = "{\"name\":\"reader-of-metrics\",\"role\":\"viewer\"}";
      assertThat(send(before, "POST", "/tokens", token)).contains("reader-of-metrics");
      assertThat(before.signal("TERM")).as(before.log()).isZero();
    }
    assertThat(directory.resolve("state/state.db")).exists();

    var password = directory.resolve("password");
    Files.createFile(
        password,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.writeString(password, PostgresServer.PASSWORD);
    write(
        "database: %s\ndatabasePasswordFile: %s"
            .formatted(PostgresServer.shared().newDatabase(), password));
    try (var killed = serve()) {
      assertThat(send(killed, "GET", "/tokens", "")).contains("reader-of-metrics");
      killed.kill();
    }
    assertThat(directory.resolve("state/state.db")).doesNotExist();

    try (var next = serve()) {
      assertThat(send(next, "GET", "/tokens", "")).contains("reader-of-metrics");
      assertThat(lumeo("audit", "verify")).contains("are intact");
      assertThat(lumeo("state", "backup", directory.resolve("state.zip").toString()))
          .contains("files backed up to");
      assertThat(lumeo("serve")).contains("by process " + next.pid());
      assertThat(next.signal("TERM")).as(next.log()).isZero();
      assertThat(next.log()).doesNotContain(PostgresServer.PASSWORD);
    }
  }

  private void write(String database) throws Exception {
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit: {file: %1$s/audit.jsonl}
        metrics: {port: 0}
        server: {listen: '127.0.0.1:0'}
        %2$s
        """
            .formatted(directory, database));
  }

  private LumeoProcess serve() throws Exception {
    return LumeoProcess.serve(
        directory.resolve("lumeo.yaml"), directory.resolve("serve.log"), Map.of());
  }

  /// Runs a command while the server is running and returns its output.
  private String lumeo(String... words) throws Exception {
    var command = new ArrayList<>(List.of(words));
    command.addAll(List.of("--config", directory.resolve("lumeo.yaml").toString()));
    return LumeoProcess.run(command.toArray(String[]::new)).output();
  }

  private String send(LumeoProcess server, String method, String path, String body)
      throws Exception {
    var address = ADDRESS.matcher(server.log());
    assertThat(address.find()).as(server.log()).isTrue();
    var token = Files.readString(directory.resolve("state/token")).strip();
    try (var client = HttpClient.newHttpClient()) {
      var request =
          HttpRequest.newBuilder(URI.create(address.group() + "/api/v1" + path))
              .header("Authorization", "Bearer " + token)
              .header("Content-Type", "application/json")
              .method(method, BodyPublishers.ofString(body))
              .build();
      return client.send(request, BodyHandlers.ofString()).body();
    }
  }
}
