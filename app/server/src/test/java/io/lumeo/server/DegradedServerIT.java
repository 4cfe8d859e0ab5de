package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.nbd.client.NbdClient;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.SmallTmpfs;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Real server processes in failing surroundings, as their administrator sees them.
@Execution(ExecutionMode.CONCURRENT)
class DegradedServerIT {
  @TempDir Path directory;

  @Test
  void aTypoFromBeforeAnUpgradeKeepsNoVolumeDown() throws Exception {
    var file = configure("@daily");
    lumeo("up --config DIR/server.yaml", 0);
    configure("@dayly");

    // An earlier release has left no copy of the configuration.
    var emptyCache = Map.of("LUMEO_CACHE_DIR", directory.resolve("cache").toString());
    try (var server = LumeoProcess.serve(file, directory.resolve("log"), emptyCache)) {
      flush();
      assertThat(server.log()).contains("configuration is failing", "@dayly");
      assertThat(lumeo("doctor --dir DIR/pool", 14)).contains("configuration", "@dayly");
      assertThat(LumeoInProcess.run("doctor --config DIR/server.yaml", directory).output())
          .contains("CRITICAL", "@dayly");

      configure("@hourly");
      server.awaitTrue(
          () -> Files.readString(directory.resolve("audit.jsonl")).contains("version 2"));
      assertThat(lumeo("pool list --dir DIR/pool", 0)).doesNotContain("failing");
    }
  }

  @Test
  void aSyntaxErrorAndADamagedStateAfterAnUpgradeKeepNoVolumeDown() throws Exception {
    var file = configure("@daily");
    lumeo("up --config DIR/server.yaml", 0);
    var state = directory.resolve("state/state.db");
    var intact = Files.readAllBytes(state);
    Files.writeString(state, "garbage".repeat(1000));
    Files.writeString(file, "reports:\n\t- {name: [\n" + Files.readString(file));

    var emptyCache = Map.of("LUMEO_CACHE_DIR", directory.resolve("cache").toString());
    try (var server = LumeoProcess.serve(file, directory.resolve("log"), emptyCache)) {
      flush();
      assertThat(server.log()).contains("configuration is failing", "tabs are not allowed");

      Files.write(state, intact);
      server.awaitTrue(() -> server.log().contains("state is no longer failing"));
      assertThat(lumeo("pool list --dir DIR/pool", 0)).contains("configuration is failing");
    }
  }

  @Test
  void aPoolWhoseDiskIsNotMountedIsNotReplacedByAnEmptyOne() throws Exception {
    configure("@daily");
    lumeo("up --config DIR/server.yaml", 0);
    Files.move(directory.resolve("pool"), directory.resolve("unmounted"));

    assertThat(lumeo("up --config DIR/server.yaml", 3))
        .contains("mount its disk", "lumeo pool create --dir " + directory.resolve("pool"));
    assertThat(directory.resolve("pool")).doesNotExist();

    lumeo("pool create --dir DIR/pool", 0);
    lumeo("up --config DIR/server.yaml", 0);
  }

  @Test
  void aServerThatRestartsWithoutAnInodeForItsSocketWaits() throws Exception {
    try (var disk = SmallTmpfs.mount(directory.resolve("pool"), 64)) {
      lumeo("up DIR/pool --rest 0 --data-size 8M", 0);
      ExternalTool.named("sh")
          .run(
              "-ec",
              "mount -o remount,nr_inodes=100 $0; cd $0; for i in $(seq 100); do touch f$i || break; done",
              disk.directory())
          .expectSuccess();
      var log = directory.resolve("log");
      var server =
          new ProcessBuilder(
                  LumeoProcess.commandLine("up", disk.directory().toString(), "--rest=0"))
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
      try {
        await()
            .until(
                () -> Files.readString(log).contains("until there is space") || !server.isAlive());
        assertThat(log).content().contains("until there is space");
        ExternalTool.named("sh").run("-c", "rm $0/f*", disk.directory()).expectSuccess();
        await().ignoreExceptions().untilAsserted(this::flush);
      } finally {
        server.destroyForcibly().waitFor();
      }
    }
  }

  @Test
  void anUnknownHostNameOfTheNbdListenerKeepsNoVolumeDown() {
    var up = "up DIR/pool --rest 0 --nbd no.such.host.invalid:10809";
    assertThat(lumeo(up, 2)).as("a first start").contains("the host is not known");
    lumeo("up DIR/pool --rest 0", 0);

    assertThat(lumeo(up, 0)).contains("NBD listener is failing", "nbd.sock");
  }

  @Test
  void anEmptiedFileIsNotReplacedByTheDefaults() throws Exception {
    var pool = directory.resolve("pool");
    try (var server = LumeoProcess.up(pool)) {
      server.awaitTrue(() -> Files.exists(pool.resolve("state/last-valid-configuration.json")));
    }
    Files.writeString(pool.resolve("lumeo.yaml"), "");

    assertThat(lumeo("up DIR/pool --rest 0", 0))
        .contains("lumeo.yaml is empty")
        .doesNotContain("state is failing");
    assertThat(pool.resolve("lumeo.yaml")).isEmptyFile();
  }

  @Test
  void anExtensionWithoutStateIsAuditedByTheNextServer() throws Exception {
    var pool = directory.resolve("pool");
    lumeo("up DIR/pool --rest 0 --data-size 8M", 0);
    var state = pool.resolve("state/state.db");
    var intact = Files.readAllBytes(state);
    Files.writeString(state, "garbage".repeat(1000));
    try (var _ = LumeoProcess.up(pool)) {
      lumeo("pool extend --data 16M --dir DIR/pool", 0);
    }
    Files.write(state, intact);

    assertThat(lumeo("up DIR/pool --rest 0", 0)).contains("of 16 MiB");
    assertThat(pool.resolve("state/audit.jsonl"))
        .content()
        .containsOnlyOnce("pool.request-extension");
    assertThat(pool.resolve("pending-audit.json")).doesNotExist();
  }

  @Test
  void anOldConfigurationCreatesNoPool() throws Exception {
    configure("@daily");
    lumeo("up --config DIR/server.yaml", 0);
    configure("@dayly");
    Files.move(directory.resolve("pool"), directory.resolve("unmounted"));

    assertThat(lumeo("up --config DIR/server.yaml", 2)).contains("@dayly");
    assertThat(directory.resolve("pool")).doesNotExist();
  }

  @Test
  void aDamagedStateIsRestoredWhileVolumesAreServed() throws Exception {
    var pool = directory.resolve("pool");
    lumeo("up DIR/pool --rest 0", 0);
    lumeo("state backup DIR/state.zip --config DIR/pool/lumeo.yaml", 0);
    Files.writeString(pool.resolve("state/state.db"), "garbage".repeat(1000));

    try (var server = LumeoProcess.up(pool)) {
      ExternalTool.named("kill").run("-HUP", server.pid()).expectSuccess();
      flush();
      assertThat(lumeo("doctor --dir DIR/pool", 14)).contains("state.db");
      assertThat(LumeoInProcess.run("volume create new 1M --dir DIR/pool", directory).exitCode())
          .isNotZero();
      var session =
          URI.create(
              "http://127.0.0.1:%d/api/v1/session"
                  .formatted(RunningServerInfo.find(pool).orElseThrow().restPort()));
      assertThatThrownBy(() -> session.toURL().openStream()).hasMessageContaining("503");

      // Each retry of the server locks the state for a moment.
      await()
          .untilAsserted(
              () -> lumeo("state restore DIR/state.zip --yes --config DIR/pool/lumeo.yaml", 0));
      server.awaitTrue(
          () -> Files.readString(pool.resolve("lumeo.log")).contains("state is no longer failing"));
      lumeo("volume create new 1M --dir DIR/pool", 0);
      assertThat(server.signal("TERM")).isZero();
    }
    assertThat(lumeo("audit verify --config DIR/pool/lumeo.yaml", 0)).contains("intact");
  }

  @Test
  void aLogThatNobodyReadsBlocksNeitherVolumesNorTheStop() throws Exception {
    var fullPipe =
        "import os, sys; r, w = os.pipe(); os.set_inheritable(r, True); os.set_blocking(w, False); os.write(w, bytes(1 << 20)); os.set_blocking(w, True); os.dup2(w, 1); os.dup2(w, 2); os.execvp(sys.argv[1], sys.argv[1:])";
    var command = new ArrayList<>(List.of("python3", "-c", fullPipe));
    command.addAll(LumeoProcess.commandLine("up", "--config", configure("@daily").toString()));
    lumeo("up --config DIR/server.yaml", 0);
    configure("@dayly"); // something to log
    var server = new ProcessBuilder(command).start();
    try {
      await().ignoreExceptions().untilAsserted(this::flush);
      await()
          .pollInterval(Duration.ofSeconds(1))
          .untilAsserted(() ->
              assertThat(lumeo("pool list --dir DIR/pool", 0))
                  .contains("log is failing", "standard error"));
      flush();

      server.destroy();
      assertThat(server.onExit().thenApply(Process::exitValue))
          .succeedsWithin(TestTimeouts.HANG)
          .isEqualTo(0);
    } finally {
      server.destroyForcibly();
    }
  }

  private Path configure(String schedule) throws IOException {
    return Files.writeString(
        directory.resolve("server.yaml"),
        """
        state: %1$s/state
        audit: {file: %1$s/audit.jsonl}
        metrics: {port: 0}
        hosts: [{name: main, kind: pool, directory: %1$s/pool}]
        server: {listen: '127.0.0.1:0', pool: {directory: %1$s/pool}}
        policies: [{id: p, volumes: [{name: vol0}], schedule: '%2$s'}]
        """
            .formatted(directory, schedule));
  }

  private void flush() throws IOException {
    try (var volume =
        NbdClient.connect(UnixDomainSocketAddress.of(directory.resolve("pool/nbd.sock")), "vol0")) {
      volume.write(0, Arena.ofAuto().allocate(4096).fill((byte) 1));
      volume.flush();
    }
  }

  private String lumeo(String command, int exitCode) {
    var outcome = LumeoInProcess.run(command, directory);
    assertThat(outcome.exitCode()).as("%s: %s", command, outcome.output()).isEqualTo(exitCode);
    return outcome.output();
  }
}
