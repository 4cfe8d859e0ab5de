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

/// Tests against a real local sshd with its own keys and configuration.
class SshCommandsIT {
  @TempDir static Path directory;

  private static PrivateSshd server;

  @BeforeAll
  static void startServer() throws Exception {
    server = PrivateSshd.start(directory, "box");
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

  private static SshCommands box() {
    return SshCommands.to("box", directory.resolve("r"))
        .withOptions(List.of("-F", directory.resolve("ssh_config").toString()));
  }

  @Test
  void whatACommandSaysThereIsTold() throws Exception {
    try (var box = box()) {
      var result =
          box.run(Command.of("sh", "-c", "echo \"$1\"; echo err >&2; exit 3", "sh", "it's $HOME"));
      assertThat(result.stdout()).isEqualTo("it's $HOME\n");
      assertThat(result.stderr()).isEqualTo("err\n");
      assertThat(result.exit()).isEqualTo(3);
      assertThat(box.host()).isEqualTo("box");
    }
  }

  @Test
  void wordsArriveAsTheyAreWhateverAShellWouldMakeOfThem() throws Exception {
    var words =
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
    line.addAll(words);
    try (var box = box()) {
      assertThat(box.run(Command.of(line)).stdout().split("\0")).containsExactlyElementsOf(words);
    }
  }

  @Test
  void itsEnvironmentIsTheSameAsHere() throws Exception {
    try (var box = box()) {
      assertThat(box.run(Command.of("env").with("MINE", "a 'b'")).stdout().lines())
          .containsExactlyInAnyOrder(
              "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
              "LC_ALL=C",
              "TZ=UTC",
              "LVM_SUPPRESS_FD_WARNINGS=1",
              "MINE=a 'b'");
    }
  }

  @Test
  void inputGoesThereAndIsClosedOtherwise() throws Exception {
    try (var box = box()) {
      assertThat(box.run(Command.of("cat").reading("some text")).stdout()).isEqualTo("some text");
      assertThat(box.run(Command.of("cat")).stdout()).isEmpty();
    }
  }

  @Test
  void aCommandsOwn255IsNotTakenForSshs() throws Exception {
    try (var box = box()) {
      var result = box.run(Command.of("sh", "-c", "echo mine >&2; exit 255"));
      assertThat(result.exit()).isEqualTo(255);
      assertThat(result.stderr()).isEqualTo("mine\n");
    }
  }

  @Test
  void severalAreAskedInOneGo() throws Exception {
    var counted = directory.resolve("sessions");
    var who = Command.of("sh", "-c", "echo more >> %s".formatted(counted));
    var refused = Command.of("sh", "-c", "printf 'no\n\nend'; echo why >&2; exit 255");
    var missing = Command.of("no-such-program");
    try (var box = box()) {
      var asked = box.ahead(List.of(who, refused, missing));
      assertThat(Files.readAllLines(counted)).hasSize(1);
      assertThat(asked.run(who).succeeded()).isTrue();
      assertThat(Files.readAllLines(counted)).hasSize(1);
      var refusal = asked.run(refused);
      assertThat(refusal.stdout()).isEqualTo("no\n\nend");
      assertThat(refusal.stderr()).isEqualTo("why\n");
      assertThat(refusal.exit()).isEqualTo(255);
      assertThatThrownBy(() -> asked.run(missing)).isInstanceOf(CommandFailure.NotStarted.class);
      // A repeated command runs again.
      assertThat(asked.run(who).succeeded()).isTrue();
      assertThat(Files.readAllLines(counted)).hasSize(2);
    }
  }

  @Test
  void oneThatHangsKeepsNoOtherFromBeingAnswered() throws Exception {
    var counted = directory.resolve("goes");
    var hangs = Command.of("sleep", "1000").within(Duration.ofSeconds(1));
    var after = Command.of("sh", "-c", "echo once >> %s".formatted(counted));
    try (var box = box()) {
      var asked = box.ahead(List.of(hangs, after.within(Duration.ofSeconds(1))));
      assertThat(counted).doesNotExist();
      assertThat(asked.run(after).succeeded()).isTrue();
      assertThat(Files.readAllLines(counted)).hasSize(1);
      assertThatThrownBy(() -> asked.run(hangs)).isInstanceOf(CommandFailure.TimedOut.class);
    }
  }

  /// `exit` ends the batch with the status of `timeout`, at a known place.
  @Test
  void whatWasAnsweredBeforeABatchWasEndedIsKept() throws Exception {
    var counted = directory.resolve("answers");
    var before = Command.of("sh", "-c", "echo before | tee -a %s".formatted(counted));
    var after = Command.of("sh", "-c", "echo after | tee -a %s".formatted(counted));
    try (var box = box()) {
      var asked = box.ahead(List.of(before, Command.of("exit", "124"), after));
      assertThat(Files.readAllLines(counted)).containsExactly("before");
      assertThat(asked.run(before).stdout()).isEqualTo("before\n");
      assertThat(asked.run(after).stdout()).isEqualTo("after\n");
      assertThat(Files.readAllLines(counted)).containsExactly("before", "after");
    }
  }

  @Test
  void theyAreAskedInTheEnvironmentThatEachWouldHave() throws Exception {
    // The shell adds its working directory.
    var environment = Command.of("env");
    var own = Command.of("env").with("MINE", "a 'b'");
    try (var box = box()) {
      var asked = box.ahead(List.of(environment, Command.of("true"), own));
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
      var bytes = box.run(Command.of("printf", "\\377\\000\\200").writingBytes()).stdout();
      assertThat(bytes.chars()).containsExactly(255, 0, 128);
    }
  }

  /// Streams more data than the output limit.
  @Test
  void whatIsMuchFlowsThereAndBack() throws Exception {
    var bytes = new byte[3 << 20];
    new Random(1).nextBytes(bytes);
    var back = new ByteArrayOutputStream();
    try (var box = box()) {
      var cat =
          Command.of("cat")
              .keeping(0)
              .from(Channels.newChannel(new ByteArrayInputStream(bytes)))
              .to(Channels.newChannel(back));
      assertThat(box.run(cat).succeeded()).isTrue();
    }
    assertThat(back.toByteArray()).isEqualTo(bytes);
  }

  /// Finds the process by its argument, since it may be killed before it can record its pid.
  @Test
  void oneThatIsLateIsEndedThere() throws Exception {
    var file = Files.createFile(directory.resolve("late")).toString();
    var endless = Command.of("tail", "-f", file).within(Duration.ofSeconds(1));
    var witness = new ProcessBuilder(endless.arguments()).start();
    try (var box = box()) {
      assertThatThrownBy(() -> box.run(endless))
          .isInstanceOf(CommandFailure.TimedOut.class)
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
  void aProgramThatIsNotThereHasNotStarted() throws Exception {
    try (var box = box()) {
      assertThatThrownBy(() -> box.run(Command.of("no-such-program")))
          .isInstanceOf(CommandFailure.NotStarted.class)
          .hasMessageContaining("box");
    }
  }

  @Test
  void manyThreadsShareOneConnection() throws Exception {
    try (var box = box();
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      assertThat(box.run(Command.of("true")).succeeded()).isTrue();
      var answers = new ArrayList<Future<String>>();
      for (int i = 0; i < 8; i++) {
        int number = i;
        answers.add(
            threads.submit(() -> box.run(Command.of("echo", "no " + number)).stdout().strip()));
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
  void aHostThatIsAwayOrUnknownIsUnreachable() throws Exception {
    var away =
        SshCommands.to("ssh://127.0.0.1:" + PrivateSshd.freePort(), directory.resolve("r"))
            .withOptions(List.of("-F", "/dev/null"));
    assertThatThrownBy(() -> away.run(Command.of("true")))
        .isInstanceOf(CommandFailure.Unreachable.class)
        .hasMessageContaining("127.0.0.1");
    var stranger =
        SshCommands.to("box", directory.resolve("s"))
            .withOptions(List.of("-F", directory.resolve("ssh_config_stranger").toString()));
    assertThatThrownBy(() -> stranger.run(Command.of("true")))
        .isInstanceOf(CommandFailure.Unreachable.class)
        .hasMessageContaining("verification failed");
    away.close();
  }

  /// The first sshd is a jump host for the second.
  @Test
  void aHostBehindAnotherIsReachedThroughIt() throws Exception {
    try (var inner = PrivateSshd.start(directory, "inner");
        var gate = PrivateSshd.start(directory, "gate")) {
      var knownHosts =
          Files.writeString(directory.resolve("known_both"), inner.knownHost() + gate.knownHost());
      var configuration =
          Files.writeString(
              directory.resolve("ssh_config_jump"),
              inner.entry(knownHosts) + "  ProxyJump gate\n" + gate.entry(knownHosts));
      var options = List.of("-F", configuration.toString());
      try (var commands = SshCommands.to("inner", directory.resolve("j")).withOptions(options)) {
        var said = commands.run(Command.of("echo", "it's", "$HOME"));
        assertThat(said.stdout()).isEqualTo("it's $HOME\n");
        assertThat(commands.run(Command.of("true")).succeeded()).isTrue();
      }
      gate.stop();
      await().forever().until(() -> !gate.isRunning());
      try (var commands = SshCommands.to("inner", directory.resolve("j")).withOptions(options)) {
        assertThatThrownBy(() -> commands.run(Command.of("true")))
            .isInstanceOf(CommandFailure.Unreachable.class)
            .hasMessageContaining("inner");
      }
    }
  }

  @Test
  void sudoIsAskedThereAndItsRefusalIsNoStart() throws Exception {
    try (var box = box()) {
      // The command runs only if sudo is installed and needs no password.
      try {
        assertThat(box.throughSudo().run(Command.of("echo", "as root")).stdout())
            .isEqualTo("as root\n");
      } catch (CommandFailure.NotStarted refused) {
        assertThat(refused).hasMessageContaining("sudo");
      }
    }
  }

  @Test
  void whatSshWouldTakeForAnOptionIsRefused() {
    assertThatThrownBy(() -> SshCommands.to("-oProxyCommand=reboot", directory))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> SshCommands.to("box", Path.of("/tmp/" + "long".repeat(20))))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("shorter");
  }
}
