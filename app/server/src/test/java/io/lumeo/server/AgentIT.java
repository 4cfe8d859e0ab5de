package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.TestTimeouts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Tests the `lumeo up --agent-only` process: startup, signal handling and exclusion of a second
/// instance.
@Execution(ExecutionMode.CONCURRENT)
class AgentIT {
  private static final int SECONDS = (int) TestTimeouts.HANG.toSeconds();

  @TempDir Path directory;

  private Path write(String pollInterval) throws Exception {
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(
        file,
        """
        state: %1$s/state
        audit:
          file: %1$s/audit.jsonl
        metrics:
          port: 0
        monitors:
          pollInterval: %2$s
        """
            .formatted(directory, pollInterval));
    return file;
  }

  @Test
  void itReloadsOnHangupAndStopsOnTermination() throws Exception {
    var file = write("15s");
    try (var agent = LumeoProcess.agent(file, directory.resolve("agent.log"), Map.of())) {
      awaitRecord("agent.start", agent);

      var second = LumeoProcess.run("up", "--agent-only", "--config", file.toString());
      assertThat(second.exitCode()).as(second.output()).isEqualTo(7);
      assertThat(second.output()).contains("process " + agent.pid());

      write("20s");
      var applied = LumeoProcess.run("config", "apply", "--config", file.toString());
      assertThat(applied.output()).as(agent.log()).isEqualTo("version 2 is active\n");

      Files.writeString(file, "pollInterval: wrong\n");
      new ProcessBuilder("kill", "-HUP", Long.toString(agent.pid())).start().waitFor();
      awaitRecord("\"refused\"", agent);

      assertThat(agent.signal("TERM")).as(agent.log()).isZero();
    }
    assertThat(Files.readString(directory.resolve("audit.jsonl"))).contains("agent.stop");
    write("20s");
    var verified = LumeoProcess.run("audit", "verify", "--config", file.toString());
    assertThat(verified.output()).contains("are intact");
  }

  /// Emulates the systemd notification socket, printing the sender and content of each message.
  private static final String LISTENER =
      """
      import socket, struct, sys
      s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
      s.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
      s.bind(sys.argv[1])
      print("listening", flush=True)
      while True:
          data, extra, _, _ = s.recvmsg(4096, 4096)
          pid = struct.unpack("iII", extra[0][2])[0]
          print(pid, data.decode().replace("\\n", " "), flush=True)
      """;

  @Test
  void notifiesSystemdOfReadinessAndLiveness() throws Exception {
    var socket = directory.resolve("notify");
    var listener =
        new ProcessBuilder("python3", "-c", LISTENER, socket.toString())
            .redirectErrorStream(true)
            .start();
    try (var heard = listener.inputReader()) {
      assertThat(heard.readLine()).isEqualTo("listening");
      var variables = Map.of("NOTIFY_SOCKET", socket.toString(), "WATCHDOG_USEC", "2000000");
      try (var agent =
          LumeoProcess.agent(write("15s"), directory.resolve("agent.log"), variables)) {
        var from = agent.pid() + " ";
        assertThat(heard.readLine()).isEqualTo(from + "READY=1 STATUS=managing 0 systems");
        assertThat(heard.readLine()).isEqualTo(from + "WATCHDOG=1");
        assertThat(heard.readLine()).as("again in time").isEqualTo(from + "WATCHDOG=1");
        assertThat(agent.signal("TERM")).as(agent.log()).isZero();
        var last = heard.readLine();
        while (last.equals(from + "WATCHDOG=1")) {
          last = heard.readLine();
        }
        assertThat(last).isEqualTo(from + "STOPPING=1");
      }
    } finally {
      listener.destroy();
    }
  }

  private void awaitRecord(String text, LumeoProcess agent) throws Exception {
    var deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
    var record = directory.resolve("audit.jsonl");
    while (!Files.exists(record) || !Files.readString(record).contains(text)) {
      agent.expectRunning();
      assertThat(System.nanoTime()).as(agent.log()).isLessThan(deadline);
    }
  }
}
