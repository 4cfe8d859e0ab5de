package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.nbd.client.NbdClient;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Tests the `lumeo up --config` process, which both serves and manages the configured systems.
@Execution(ExecutionMode.CONCURRENT)
class ServeIT {
  private static final Pattern ADDRESS = Pattern.compile("http://127\\.0\\.0\\.1:\\d+");

  @TempDir Path directory;

  private Path file;

  @BeforeEach
  void chooseAFile() {
    file = directory.resolve("lumeo.yaml");
  }

  private void write(String more) throws Exception {
    Files.writeString(
        file,
        """
        state: %1$s/state
        audit: {file: %1$s/audit.jsonl}
        metrics: {port: 0}
        %2$s
        """
            .formatted(directory, more));
  }

  private LumeoProcess serve() throws Exception {
    return LumeoProcess.serve(file, directory.resolve("serve.log"), Map.of());
  }

  private static String get(LumeoProcess server, Path tokenDirectory, String path)
      throws Exception {
    var address = ADDRESS.matcher(server.log());
    assertThat(address.find()).as(server.log()).isTrue();
    try (var client = HttpClient.newHttpClient()) {
      var request =
          HttpRequest.newBuilder(URI.create(address.group() + path))
              .header(
                  "Authorization",
                  "Bearer " + Files.readString(tokenDirectory.resolve("token")).strip())
              .build();
      return client.send(request, BodyHandlers.ofString()).body();
    }
  }

  @Test
  void servesAndManagesGivenPool() throws Exception {
    write(
        """
        hosts: [{name: scratch, kind: pool, directory: %1$s/pool}]
        server: {listen: '127.0.0.1:0', pool: {directory: %1$s/pool}}
        """
            .formatted(directory));
    try (var server = serve()) {
      var pool = directory.resolve("pool");
      var socket = java.net.UnixDomainSocketAddress.of(pool.resolve("nbd.sock"));
      assertThat(NbdClient.list(socket)).hasSize(1);
      server.awaitTrue(
          () -> get(server, pool, "/metrics").contains("lumeo_host_up{host=\"scratch\"} 1"));
      assertThat(get(server, pool, "/metrics").lines().filter(line -> line.startsWith("# TYPE")))
          .as("each metric is told once")
          .doesNotHaveDuplicates()
          .anyMatch(line -> line.contains("lumeo_pool_data_used_bytes"));

      var second = LumeoProcess.run("up", "--agent-only", "--config", file.toString());
      assertThat(second.exitCode()).as(second.output()).isEqualTo(7);

      assertThat(server.signal("TERM")).as(server.log()).isZero();
      assertThat(server.log()).endsWith("stopped\n");
    }
    assertThat(Files.readString(directory.resolve("audit.jsonl"))).contains("agent.stop");
  }

  @Test
  void itNeedsNoPoolAndReadsItsConfigurationAgain() throws Exception {
    write("server: {listen: '127.0.0.1:0'}");
    try (var server = serve()) {
      assertThat(get(server, directory.resolve("state"), "/health")).contains("\"ok\"");
      write("server: {listen: '127.0.0.1:0', names: [storage.example.com]}");
      var applied = LumeoProcess.run("config", "apply", "--config", file.toString());
      assertThat(applied.output()).as(server.log()).isEqualTo("version 2 is active\n");
      assertThat(server.signal("INT")).as(server.log()).isZero();
    }
  }

  @Test
  void withAnErrorItDoesNotStart() throws Exception {
    write("server: {listen: '0.0.0.0:9000'}");
    var outcome = LumeoProcess.run("up", "--config", file.toString());
    assertThat(outcome.exitCode()).isEqualTo(2);
    assertThat(outcome.output())
        .contains("lumeo.yaml:4:10: server.listen: 0.0.0.0:9000 is reachable from other");
  }

  /// Emulates closing a terminal, which ends the processes started in it.
  private static final String TERMINAL =
      """
      import os, pty, sys
      pid, terminal = pty.fork()
      if pid == 0:
          os.execvp(sys.argv[1], sys.argv[1:])
      said = b""
      while b"Ctrl-C stops the server." not in said:
          said += os.read(terminal, 65536)
      os.close(terminal)
      print(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
      """;

  @Test
  void processStartedInTerminalExitsWithIt() throws Exception {
    var pool = directory.resolve("pool");
    var words = LumeoProcess.commandLine("up", pool.toString(), "--nbd", "none", "--rest", "0");
    var command = new java.util.ArrayList<>(java.util.List.of("python3", "-c", TERMINAL));
    command.addAll(words);
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    assertThat(
            new String(
                process.getInputStream().readAllBytes(), java.nio.charset.StandardCharsets.UTF_8))
        .isEqualTo("0\n");
    assertThat(pool.resolve("server.json")).doesNotExist();
  }
}
