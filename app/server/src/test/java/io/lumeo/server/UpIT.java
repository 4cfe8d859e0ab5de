package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.nbd.client.NbdClient;
import io.lumeo.service.client.RunningServerInfo;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// `lumeo up` as a process. Commands run in this one, except those of a new user.
@Execution(ExecutionMode.CONCURRENT)
class UpIT {
  private static final int BLOCK = 4096;

  @TempDir Path scratch;

  private Path directory;

  @BeforeEach
  void chooseADirectory() {
    directory = scratch.resolve("data");
  }

  private LumeoProcess.Outcome lumeo(String command) {
    return LumeoInProcess.run(command + " --dir DIR", directory);
  }

  private void ok(String command, String output) {
    var outcome = lumeo(command);
    assertThat(outcome.output()).contains(output);
    assertThat(outcome.exitCode()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"TERM", "INT"})
  void stopRequestCommitsAndExitsCleanly(String signal) throws Exception {
    try (var up = LumeoProcess.up(directory)) {
      write(up, 5);
      assertThat(up.signal(signal)).isZero();
      assertThat(up.log()).endsWith("stopped: the pool is committed and closed\n");
    }
    assertThat(directory.resolve("server.json")).doesNotExist();
    assertThat(directory.resolve("nbd.sock")).doesNotExist();
    ok("pool check", "clean: 1 device, 1 data block");
    try (var up = LumeoProcess.up(directory)) {
      assertThat(up.log()).contains("Opened the pool in " + directory + ": 64 KiB of ");
      assertThat(read(up, 0)).isEqualTo(5);
    }
  }

  /// The first command that a new user runs.
  @Test
  void withoutADirectoryThePoolIsInLumeoData() throws Exception {
    try (var up = LumeoProcess.upIn(scratch)) {
      assertThat(up.log()).contains("Created a pool of ", " in lumeo-data.\n");
      assertThat(scratch.resolve("lumeo-data/pool.meta")).exists();
      assertThat(RunningServerInfo.find(scratch.resolve("lumeo-data")).orElseThrow().nbdPort())
          .as("NBD over TCP, which nobody asked for")
          .isNull();
      var list = LumeoProcess.runIn(scratch, "volume", "list");
      assertThat(list.exitCode()).as(list.output()).isZero();
      assertThat(list.output()).containsPattern("vol0 +volume +10 GiB");
      var socket = scratch.toRealPath().resolve("lumeo-data/nbd.sock");
      var uuid = up.log().replaceFirst("(?s).*NBD +nbd\\+unix:///([-0-9a-f]{36})\\?.*", "$1");
      assertThat(LumeoProcess.runIn(scratch, "volume", "export", "vol0").output())
          .startsWith("nbd+unix:///%s?socket=%s\n".formatted(uuid, socket))
          .contains(
              "-drive 'file=nbd+unix:///reconnect/%s?socket=%s,file.reconnect-delay="
                  .formatted(uuid, socket))
          .contains("<source protocol='nbd' name='reconnect/%s'>".formatted(uuid))
          .contains("<host transport='unix' socket='" + socket + "'/>");
      assertThat(up.signal("TERM")).isZero();
    }
    var list = LumeoProcess.runIn(scratch, "volume", "list");
    assertThat(list.exitCode()).as(list.output()).isZero();
    assertThat(list.output()).as("without the server").contains("vol0");
  }

  @Test
  void theCommandsSpeakToItAndWorkWithoutItAllTheSame() throws Exception {
    try (var up = LumeoProcess.up(directory)) {
      write(up, 1);
      ok("snapshot create vol0 before", "snapshot 'before' taken");
      write(up, 2);
      ok("volume create more 1G", "volume 'more' of 1 GiB created");
      ok("volume clone before copy", "'copy' is a clone of 'before'");
      up.awaitNoClients();
      ok("snapshot rollback vol0 --to before --yes --no-safety", "'vol0' rolled back to 'before'");
      assertThat(read(up, 0)).isEqualTo(1);
      ok("volume delete more --now --yes", "volume 'more' deleted");
      ok("volume list", "copy  clone");
      var check = lumeo("pool check");
      assertThat(check.exitCode()).as(check.output()).isEqualTo(7);
      assertThat(check.output())
          .isEqualTo(
              "lumeo: %s is served by process %d; stop that process to check the pool%n"
                  .formatted(directory, up.pid()));
      var second = LumeoProcess.run("up", directory.toString(), "--rest", "0");
      assertThat(second.exitCode()).isEqualTo(7);
      assertThat(second.output()).contains(Long.toString(up.pid())).hasLineCount(1);
      up.signal("TERM");
    }
    ok("volume list", "copy  clone");
    ok("snapshot delete before --now --yes", "snapshot 'before' deleted");
    ok("pool check", "clean: 2 devices");
  }

  @Test
  void aServerUnderNohupTakesANewPolicy() throws Exception {
    try (var _ = LumeoProcess.upUnderNohup(directory)) {
      ok("policy add vol0 --hourly", "vol0");
    }
  }

  @Test
  void leftoversOfKilledServerDoNotBlockStartup() throws Exception {
    try (var up = LumeoProcess.up(directory)) {
      write(up, 9);
      up.kill();
    }
    assertThat(directory.resolve("server.json")).exists();
    ok("volume list", "vol0");
    try (var up = LumeoProcess.up(directory)) {
      assertThat(read(up, 0)).isEqualTo(9);
    }
  }

  @Test
  void aServerInAnotherNetworkNamespaceIsNamedAsSuch() throws Exception {
    try (var up = LumeoProcess.upInOwnNetwork(directory)) {
      assertThat(lumeo("volume list"))
          .isEqualTo(
              new LumeoProcess.Outcome(
                  7,
                  ("lumeo: cannot reach the server for %s because it runs in another"
                          + " network namespace; run this command under 'nsenter --net --target"
                          + " %d'%n")
                      .formatted(directory, up.pid())));
    }
    assertThat(RunningServerInfo.find(directory)).as("once it was killed").isEmpty();
  }

  private static void write(LumeoProcess up, int value) throws Exception {
    try (var client = NbdClient.connect(up.socket(), "vol0");
        var arena = Arena.ofConfined()) {
      client.write(0, arena.allocate(BLOCK).fill((byte) value));
      client.flush();
    }
  }

  private static int read(LumeoProcess up, long offset) throws Exception {
    try (var client = NbdClient.connect(up.socket(), "vol0");
        var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(BLOCK);
      client.read(offset, buffer);
      return buffer.get(ValueLayout.JAVA_BYTE, 0);
    }
  }
}
