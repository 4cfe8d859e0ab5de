package io.lumeo.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests against a real local sshd with its own keys and configuration.
class SshCommandRunnerIT {
  @TempDir static Path directory;

  private static TestSshServer server;

  @BeforeAll
  static void startServer() throws Exception {
    server = TestSshServer.start(directory, "box");
    var knownHosts = Files.writeString(directory.resolve("known_hosts"), server.knownHost());
    Files.writeString(directory.resolve("ssh_config"), server.entry(knownHosts));
    Files.writeString(
        directory.resolve("ssh_config_stranger"),
        server.entry(directory.resolve("no_known_hosts")));
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  private static SshCommandRunner box() {
    return SshCommandRunner.forDestination("box", directory.resolve("r"))
        .withOptions(List.of("-F", directory.resolve("ssh_config").toString()));
  }

  @Test
  void capturesRemoteOutputAndExitStatus() throws Exception {
    try (var box = box()) {
      var result =
          box.run(
              HostCommand.of("sh", "-c", "echo \"$1\"; echo err >&2; exit 3", "sh", "it's $HOME"));
      assertThat(result.stdout()).isEqualTo("it's $HOME\n");
      assertThat(result.stderr()).isEqualTo("err\n");
      assertThat(result.exitCode()).isEqualTo(3);
      assertThat(box.host()).isEqualTo("box");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'aes128-ctr,aes256-gcm@openssh.com', aes256-gcm@openssh.com",
    "aes192-ctr, aes192-ctr"
  })
  void aStreamPrefersGcmAmongTheAllowedCiphers(String allowed, String expected) throws Exception {
    var config = directory.resolve(expected);
    Files.writeString(
        config,
        "Ciphers %s%n%s".formatted(allowed, Files.readString(directory.resolve("ssh_config"))));
    try (var box = box().withOptions(List.of("-v", "-F", config.toString()))) {
      var process = box.start(List.of("true"));
      assertThat(process.errorReader().readAllAsString())
          .contains("client->server cipher: " + expected);
      assertThat(process.waitFor()).isZero();
    }
  }

  @Test
  void shellMetacharactersArriveUnchanged() throws Exception {
    var arguments =
        List.of(
            "lvcreate",
            "--config",
            "log/prefix=\"\" report/time_format=\"%s\"",
            "vg/it's \"$(touch pwned)\" `touch pwned` $HOME",
            "a\nb;\ttouch pwned\\",
            "",
            "*~{a,b}!&|<>#",
            "é",
            "-n");
    var line = new ArrayList<>(List.of("printf", "%s\\0"));
    line.addAll(arguments);
    try (var box = box()) {
      assertThat(box.run(HostCommand.of(line)).stdout().split("\0"))
          .containsExactlyElementsOf(arguments);
    }
  }

  @Test
  void theRemoteEnvironmentMatchesTheLocalOne() throws Exception {
    try (var box = box()) {
      assertThat(box.run(HostCommand.of("env").with("MINE", "a 'b'")).stdout().lines())
          .containsExactlyInAnyOrder(
              "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
              "LC_ALL=C",
              "TZ=UTC",
              "LVM_SUPPRESS_FD_WARNINGS=1",
              "MINE=a 'b'");
    }
  }

  @Test
  void stdinIsForwardedOrClosed() throws Exception {
    try (var box = box()) {
      assertThat(box.run(HostCommand.of("cat").withInput("some text")).stdout())
          .isEqualTo("some text");
      assertThat(box.run(HostCommand.of("cat")).stdout()).isEmpty();
    }
  }

  @Test
  void exitStatus255IsNotAnSshFailure() throws Exception {
    try (var box = box()) {
      var result = box.run(HostCommand.of("sh", "-c", "echo mine >&2; exit 255"));
      assertThat(result.exitCode()).isEqualTo(255);
      assertThat(result.stderr()).isEqualTo("mine\n");
    }
  }

  @Test
  void prefetchesInOneSession() throws Exception {
    var counted = directory.resolve("sessions");
    var who = HostCommand.of("sh", "-c", "echo more >> %s".formatted(counted));
    var refused = HostCommand.of("sh", "-c", "printf 'no\n\nend'; echo why >&2; exit 255");
    var missing = HostCommand.of("no-such-program");
    try (var box = box()) {
      var asked = box.prefetch(List.of(who, refused, missing));
      assertThat(Files.readAllLines(counted)).hasSize(1);
      assertThat(asked.run(who).succeeded()).isTrue();
      assertThat(Files.readAllLines(counted)).hasSize(1);
      var refusal = asked.run(refused);
      assertThat(refusal.stdout()).isEqualTo("no\n\nend");
      assertThat(refusal.stderr()).isEqualTo("why\n");
      assertThat(refusal.exitCode()).isEqualTo(255);
      assertThatThrownBy(() -> asked.run(missing))
          .isInstanceOf(HostCommandException.NotStarted.class);
      // A repeated command runs again.
      assertThat(asked.run(who).succeeded()).isTrue();
      assertThat(Files.readAllLines(counted)).hasSize(2);
    }
  }

  @Test
  void aHangingCommandDoesNotBlockItsBatch() throws Exception {
    var counted = directory.resolve("goes");
    var hangs = HostCommand.of("sleep", "1000").withTimeout(Duration.ofSeconds(1));
    var after = HostCommand.of("sh", "-c", "echo once >> %s".formatted(counted));
    try (var box = box()) {
      var asked = box.prefetch(List.of(hangs, after.withTimeout(Duration.ofSeconds(1))));
      assertThat(counted).doesNotExist();
      assertThat(asked.run(after).succeeded()).isTrue();
      assertThat(Files.readAllLines(counted)).hasSize(1);
      assertThatThrownBy(() -> asked.run(hangs)).isInstanceOf(HostCommandException.TimedOut.class);
    }
  }

  /// `exit` ends the batch with the status of `timeout`, at a known place.
  @Test
  void keepsResultsFromBeforeABatchTimeout() throws Exception {
    var counted = directory.resolve("answers");
    var before = HostCommand.of("sh", "-c", "echo before | tee -a %s".formatted(counted));
    var after = HostCommand.of("sh", "-c", "echo after | tee -a %s".formatted(counted));
    try (var box = box()) {
      var asked = box.prefetch(List.of(before, HostCommand.of("exit", "124"), after));
      assertThat(Files.readAllLines(counted)).containsExactly("before");
      assertThat(asked.run(before).stdout()).isEqualTo("before\n");
      assertThat(asked.run(after).stdout()).isEqualTo("after\n");
      assertThat(Files.readAllLines(counted)).containsExactly("before", "after");
    }
  }

  @Test
  void batchedCommandsGetTheSameEnvironment() throws Exception {
    // The shell adds its working directory.
    var environment = HostCommand.of("env");
    var own = HostCommand.of("env").with("MINE", "a 'b'");
    try (var box = box()) {
      var asked = box.prefetch(List.of(environment, HostCommand.of("true"), own));
      assertThat(asked.run(environment).stdout().lines().filter(line -> !line.startsWith("PWD=")))
          .containsExactlyInAnyOrder(
              "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
              "LC_ALL=C",
              "TZ=UTC",
              "LVM_SUPPRESS_FD_WARNINGS=1");
      assertThat(asked.run(own).stdout()).contains("MINE=a 'b'\n");
    }
  }

  @Test
  void bytesArriveAsTheyAre() throws Exception {
    try (var box = box()) {
      var bytes = box.run(HostCommand.of("printf", "\\377\\000\\200").withBinaryOutput()).stdout();
      assertThat(bytes.chars()).containsExactly(255, 0, 128);
    }
  }

  /// Streams more data than the output limit.
  @Test
  void streamsLargeDataInBothDirections() throws Exception {
    var bytes = new byte[3 << 20];
    new Random(1).nextBytes(bytes);
    var back = new ByteArrayOutputStream();
    try (var box = box()) {
      var cat =
          HostCommand.of("cat")
              .withOutputLimit(0)
              .withSource(Channels.newChannel(new ByteArrayInputStream(bytes)))
              .withSink(Channels.newChannel(back));
      assertThat(box.run(cat).succeeded()).isTrue();
    }
    assertThat(back.toByteArray()).isEqualTo(bytes);
  }

  /// Finds the process by its argument, since it may be killed before it can record its pid.
  @Test
  void timeoutKillsTheRemoteCommand() throws Exception {
    var file = Files.createFile(directory.resolve("late")).toString();
    var endless = HostCommand.of("tail", "-f", file).withTimeout(Duration.ofSeconds(1));
    var witness = new ProcessBuilder(endless.arguments()).start();
    try (var box = box()) {
      assertThatThrownBy(() -> box.run(endless))
          .isInstanceOf(HostCommandException.TimedOut.class)
          .hasMessageContaining("box");
      await()
          .atMost(Duration.ofMinutes(5))
          .untilAsserted(() -> assertThat(processesWith(file)).containsExactly(witness.pid()));
    } finally {
      witness.destroyForcibly();
    }
  }

  private static List<Long> processesWith(String argument) {
    return ProcessHandle.allProcesses()
        .filter(process -> process.info().commandLine().orElse("").contains(argument))
        .map(ProcessHandle::pid)
        .toList();
  }

  @Test
  void aMissingProgramIsNotStarted() throws Exception {
    try (var box = box()) {
      assertThatThrownBy(() -> box.run(HostCommand.of("no-such-program")))
          .isInstanceOf(HostCommandException.NotStarted.class)
          .hasMessageContaining("box");
    }
  }

  @Test
  void manyThreadsShareOneConnection() throws Exception {
    try (var box = box();
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      assertThat(box.run(HostCommand.of("true")).succeeded()).isTrue();
      var answers = new ArrayList<Future<String>>();
      for (int i = 0; i < 8; i++) {
        int number = i;
        answers.add(
            threads.submit(() -> box.run(HostCommand.of("echo", "no " + number)).stdout().strip()));
      }
      for (int i = 0; i < answers.size(); i++) {
        assertThat(answers.get(i).get()).isEqualTo("no " + i);
      }
      try (var sockets = Files.list(directory.resolve("r"))) {
        assertThat(sockets).hasSize(1);
      }
    }
  }

  @Test
  void aDownOrUnknownHostIsUnreachable() throws Exception {
    var away =
        SshCommandRunner.forDestination(
                "ssh://127.0.0.1:" + TestSshServer.freePort(), directory.resolve("r"))
            .withOptions(List.of("-F", "/dev/null"));
    assertThatThrownBy(() -> away.run(HostCommand.of("true")))
        .isInstanceOf(HostCommandException.Unreachable.class)
        .hasMessageContaining("127.0.0.1");
    var unknownHost =
        SshCommandRunner.forDestination("box", directory.resolve("s"))
            .withOptions(List.of("-F", directory.resolve("ssh_config_stranger").toString()));
    assertThatThrownBy(() -> unknownHost.run(HostCommand.of("true")))
        .isInstanceOf(HostCommandException.Unreachable.class)
        .hasMessageContaining("verification failed");
    away.close();
  }

  /// The first sshd is a jump host for the second.
  @Test
  void connectsThroughAJumpHost() throws Exception {
    try (var inner = TestSshServer.start(directory, "inner");
        var gate = TestSshServer.start(directory, "gate")) {
      var knownHosts =
          Files.writeString(directory.resolve("known_both"), inner.knownHost() + gate.knownHost());
      var configuration =
          Files.writeString(
              directory.resolve("ssh_config_jump"),
              inner.entry(knownHosts) + "  ProxyJump gate\n" + gate.entry(knownHosts));
      var options = List.of("-F", configuration.toString());
      try (var commands =
          SshCommandRunner.forDestination("inner", directory.resolve("j")).withOptions(options)) {
        var said = commands.run(HostCommand.of("echo", "it's", "$HOME"));
        assertThat(said.stdout()).isEqualTo("it's $HOME\n");
        assertThat(commands.run(HostCommand.of("true")).succeeded()).isTrue();
      }
      gate.stop();
      await().forever().until(() -> !gate.isRunning());
      try (var commands =
          SshCommandRunner.forDestination("inner", directory.resolve("j")).withOptions(options)) {
        assertThatThrownBy(() -> commands.run(HostCommand.of("true")))
            .isInstanceOf(HostCommandException.Unreachable.class)
            .hasMessageContaining("inner");
      }
    }
  }

  @Test
  void aRemoteSudoFailureIsNotStarted() throws Exception {
    try (var box = box()) {
      // The command runs only if sudo is installed and needs no password.
      try {
        assertThat(box.withSudo().run(HostCommand.of("echo", "as root")).stdout())
            .isEqualTo("as root\n");
      } catch (HostCommandException.NotStarted refused) {
        assertThat(refused).hasMessageContaining("sudo");
      }
    }
  }

  @Test
  void rejectsADestinationThatResemblesAnOption() {
    assertThatThrownBy(() -> SshCommandRunner.forDestination("-oProxyCommand=reboot", directory))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(
            () -> SshCommandRunner.forDestination("box", Path.of("/tmp/" + "long".repeat(20))))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("shorter");
  }
}
