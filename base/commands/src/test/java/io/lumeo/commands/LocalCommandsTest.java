package io.lumeo.commands;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalCommandsTest {
  private final LocalCommands here = LocalCommands.direct();

  @TempDir Path directory;

  /// `yes` runs until its pipe is closed.
  @Test
  void aProgramHearsThatNobodyReadsOn() throws Exception {
    var pipe = Pipe.open();
    var some = ByteBuffer.allocate(100_000);
    var reader =
        Thread.ofVirtual()
            .start(() -> {
              try (var source = pipe.source()) {
                while (some.hasRemaining()) {
                  source.read(some);
                }
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });
    try (var sink = pipe.sink()) {
      var result = LocalCommands.direct().run(Command.of("yes").to(sink));
      assertThat(result.succeeded()).isFalse();
      assertThat(result.stdout()).isEmpty();
    }
    reader.join();
    assertThat(some.flip().getShort()).isEqualTo((short) ('y' << 8 | '\n'));
  }

  @Test
  void whatACommandSaysIsTold() throws Exception {
    var result = here.run(Command.of("sh", "-c", "echo out; echo err >&2; exit 7"));
    assertThat(result.exit()).isEqualTo(7);
    assertThat(result.stdout()).isEqualTo("out\n");
    assertThat(result.stderr()).isEqualTo("err\n");
    assertThat(result.succeeded()).isFalse();
    assertThat(result.truncated()).isFalse();
    assertThat(result.duration()).isPositive();
    assertThat(result.complaint()).isEqualTo("err");
    assertThat(here.run(Command.of("echo", "only this")).complaint()).isEqualTo("only this");
  }

  @Test
  void itsEnvironmentIsCleanButForItsOwnVariables() throws Exception {
    var variables = here.run(Command.of("env").with("LVM_SYSTEM_DIR", "/x y")).stdout();
    assertThat(variables.lines())
        .containsExactlyInAnyOrder(
            "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            "LC_ALL=C",
            "TZ=UTC",
            "LVM_SUPPRESS_FD_WARNINGS=1",
            "LVM_SYSTEM_DIR=/x y");
  }

  @Test
  void aFailureNamesTheCommandAndNotAPageOfItsArguments() {
    assertThat(Command.of("lvm", "fullreport", "-o", "lv_uuid,".repeat(99)).inShort())
        .isEqualTo("lvm fullreport …");
    assertThat(Command.of("lvm", "lvs", "-o", "lv_uuid").inShort()).isEqualTo("lvm lvs -o lv_uuid");
  }

  @Test
  void aPromptFindsItsInputClosed() throws Exception {
    var result = here.run(Command.of("sh", "-c", "read answer || echo nobody answers"));
    assertThat(result.stdout()).isEqualTo("nobody answers\n");
  }

  @Test
  void inputIsReadToItsEnd() throws Exception {
    var text = "x".repeat(300_000) + "é";
    assertThat(here.run(Command.of("cat").reading(text)).stdout()).isEqualTo(text);
    assertThat(here.run(Command.of("true").reading(text)).succeeded())
        .as("not wanting it is fine")
        .isTrue();
  }

  @Test
  void outputBeyondTheBoundIsDroppedAndTheCommandGoesOn() throws Exception {
    var script = "head -c 1000000 /dev/zero | tr '\\0' a; echo done >&2";
    var result = here.run(Command.of("sh", "-c", script).keeping(1000));
    assertThat(result.stdout()).isEqualTo("a".repeat(1000));
    assertThat(result.stderr()).isEqualTo("done\n");
    assertThat(result.truncated()).isTrue();
  }

  @Test
  void outputThatIsNoTextDoesNotStopAnything() throws Exception {
    assertThat(here.run(Command.of("printf", "a\\377b")).stdout()).isEqualTo("a\uFFFDb");
  }

  @Test
  void aCommandThatIsLateIsEndedWithAllThatItStarted() throws Exception {
    var pids = directory.resolve("pids");
    var script = "for _ in 1 2; do sleep 1000 & echo $!; done > %s; echo $$ >> %s; echo up; wait";
    var command = Command.of("sh", "-c", script.formatted(pids, pids));
    var process = new ProcessBuilder(command.arguments()).start();
    assertThat(process.getInputStream().readNBytes(2)).asString(US_ASCII).isEqualTo("up");
    var run =
        new ProcessRun(
            Command.of("sleep", "1000"), "h", Duration.ofSeconds(1), Terminator.BY_SIGNALS);
    assertThatThrownBy(() -> run.finish(process, System.nanoTime()))
        .isInstanceOf(CommandFailure.TimedOut.class)
        .hasMessageContaining("sleep 1000")
        .hasMessageContaining("1 s");
    assertThat(Files.readAllLines(pids)).hasSize(3).noneMatch(LocalCommandsTest::isRunning);
  }

  @Test
  void aSinkThatHasNotTakenAllMakesTheResultTruncated() throws Exception {
    var pipe = Pipe.open();
    try (var sink = pipe.sink();
        var _ = pipe.source()) {
      sink.configureBlocking(false);
      while (sink.write(ByteBuffer.allocate(4096)) > 0) {
        // until it is full
      }
      sink.configureBlocking(true);
      var command = Command.of("head", "-c", "4096", "/dev/zero").to(sink);
      var process = new ProcessBuilder(command.arguments()).start();
      process.waitFor();
      var run = new ProcessRun(command, "h", Duration.ofMillis(50), Terminator.BY_SIGNALS);
      var result = run.finish(process, System.nanoTime());
      assertThat(result.succeeded()).isTrue();
      assertThat(result.truncated()).isTrue();
    }
  }

  @Test
  void oneThatDoesNotHeedIsKilled() {
    var script = "trap '' TERM; while :; do sleep 1; done";
    assertThatThrownBy(
            () -> here.run(Command.of("sh", "-c", script).within(Duration.ofMillis(300))))
        .isInstanceOf(CommandFailure.TimedOut.class);
  }

  @Test
  void oneThatCannotBeKilledIsStuckAndNotWaitedFor() throws Exception {
    var spared = new ArrayList<ProcessHandle>();
    var deaf =
        new Terminator() {
          @Override
          public void terminate(ProcessHandle process) {}

          @Override
          public void kill(ProcessHandle process) {
            spared.add(process);
          }
        };
    var command = Command.of("sleep", "1000").within(Duration.ofMillis(100));
    assertThatThrownBy(() ->
            new ProcessRun(command, "this host", command.deadline(), deaf)
                .run(new ProcessBuilder("sleep", "1000")))
        .isInstanceOf(CommandFailure.Stuck.class)
        .hasMessageContaining("kernel");
    spared.forEach(ProcessHandle::destroyForcibly);
  }

  @Test
  void anInterruptedThreadEndsItsCommandFirst() throws Exception {
    var pid = directory.resolve("pid");
    var outcome = new CompletableFuture<Throwable>();
    var thread =
        Thread.ofPlatform()
            .start(() -> {
              try {
                here.run(Command.of("sh", "-c", "echo $$ > %s; exec sleep 1000".formatted(pid)));
                outcome.complete(new AssertionError("it ended by itself"));
              } catch (CommandFailure | InterruptedException e) {
                outcome.complete(e);
              }
            });
    await().forever().until(() -> Files.exists(pid) && Files.size(pid) > 1);
    thread.interrupt();
    assertThat(outcome.get()).isInstanceOf(InterruptedException.class);
    assertThat(isRunning(Files.readString(pid).strip())).isFalse();
  }

  @Test
  void whatItLeavesRunningIsNotWaitedFor() throws Exception {
    var result = here.run(Command.of("sh", "-c", "sleep 1000 & echo $!"));
    var left = ProcessHandle.of(Long.parseLong(result.stdout().strip())).orElseThrow();
    assertThat(ProcessState.awaitGone(left, Duration.ZERO)).isFalse();
    assertThat(result.truncated()).isFalse();
    left.destroyForcibly();
  }

  @Test
  void aProgramThatIsNotThereHasNotStarted() {
    assertThatThrownBy(() -> here.run(Command.of("no-such-program", "x")))
        .isInstanceOf(CommandFailure.NotStarted.class)
        .hasMessageContaining("program 'no-such-program' was not found on ");
    assertThatThrownBy(() -> here.run(Command.of(directory.resolve("none").toString())))
        .isInstanceOf(CommandFailure.NotStarted.class);
  }

  @Test
  void lettersThatJavaCannotPassOnAreRefusedAndNotReplaced() {
    assertThatThrownBy(() -> ArgumentEncoding.check(List.of("rm", "/data/ä"), US_ASCII))
        .isInstanceOf(CommandFailure.NotStarted.class)
        .hasMessageContaining("LC_ALL=C.UTF-8");
  }

  @Test
  void aCommandIsCheckedWhenItIsMade() {
    assertThatThrownBy(() -> Command.of(List.of())).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> Command.of("a", "b\0c")).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> Command.of("a").with("X Y", "z"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> Command.of("a").with("X", "z\0"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> Command.of("a").within(Duration.ZERO))
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(Command.of("lvs", "x").program()).isEqualTo("lvs");
  }

  /// Uses a fake `sudo` that handles these options like the real one and never prompts.
  @Test
  void throughSudoTheDeadlineIsKeptOnItsSide() throws Exception {
    var sudo = directory.resolve("sudo");
    Files.writeString(
        sudo,
        """
        #!/bin/sh
        [ "$1 $2" = "-n --" ] || exit 9
        shift 2
        exec "$@"
        """);
    Files.setPosixFilePermissions(sudo, PosixFilePermissions.fromString("rwx------"));
    var wrapper =
        new CommandWrapper(Command.of("sleep", "60").within(Duration.ofMillis(800)), true);
    var line = wrapper.arguments();
    assertThat(line).startsWith("sudo", "-n", "--", "env", "-i").endsWith("1", "sleep", "60");
    line.set(0, sudo.toString());
    var run =
        new ProcessRun(wrapper.command(), "h", wrapper.outerDeadline(), Terminator.BY_SIGNALS);
    var result = run.run(new ProcessBuilder(line));
    assertThatThrownBy(() -> wrapper.interpret(result, "h"))
        .isInstanceOf(CommandFailure.TimedOut.class);
  }

  @Test
  void whatIsNotEndedOnItsSideEitherIsStuck() {
    var wrapper = new CommandWrapper(Command.of("dd"), true);
    var run = new ProcessRun(wrapper.command(), "h", Duration.ofMillis(200), Terminator.BY_SIGNALS);
    assertThatThrownBy(() -> wrapper.run(run, new ProcessBuilder("sleep", "60")))
        .isInstanceOf(CommandFailure.Stuck.class)
        .hasMessageContaining("60 s");
  }

  @Test
  void whatSudoItselfRefusesHasNotStarted() {
    var wrapper = new CommandWrapper(Command.of("lvs"), true);
    var refused =
        new CommandResult(1, "", "sudo: a password is required\n", Duration.ofMillis(5), false);
    assertThatThrownBy(() -> wrapper.interpret(refused, "h"))
        .isInstanceOf(CommandFailure.NotStarted.class)
        .hasMessageContaining("a password is required");
    var missing =
        new CommandResult(
            127, "", "timeout: failed to run command 'lvs'\n", Duration.ofMillis(5), false);
    assertThatThrownBy(() -> wrapper.interpret(missing, "h"))
        .isInstanceOf(CommandFailure.NotStarted.class);
    assertThatThrownBy(() -> new CommandWrapper(Command.of("a=b"), false))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void aSudoThatIsThereOrNotIsCalled() {
    var through = LocalCommands.throughSudo();
    assertThat(through.host()).isEqualTo("this host");
    var none = Command.of("no-such-program");
    assertThatThrownBy(() -> through.run(none)).isInstanceOf(CommandFailure.NotStarted.class);
    assertThatThrownBy(() -> through.ahead(List.of(none, Command.of("true"))).run(none))
        .isInstanceOf(CommandFailure.NotStarted.class);
  }

  @Test
  void oneSudoIsEnoughForSeveralQuestions() throws Exception {
    var asked = new ArrayList<List<String>>();
    var questions = List.of(Command.of("echo", "it's"), Command.of("sh", "-c", "exit 3"));
    var answers =
        PrefetchedCommands.prefetch(
            LocalCommands.direct(),
            true,
            questions,
            (summary, arguments) -> {
              asked.add(arguments);
              return new ProcessRun(
                      summary.command(), "h", summary.outerDeadline(), Terminator.BY_SIGNALS)
                  .run(new ProcessBuilder(arguments.subList(3, arguments.size())));
            });
    assertThat(answers.run(questions.getFirst()).stdout()).isEqualTo("it's\n");
    assertThat(answers.run(questions.getLast()).exit()).isEqualTo(3);
    assertThat(asked).singleElement().asInstanceOf(LIST).startsWith("sudo", "-n", "--", "env");
  }

  private static boolean isRunning(String pid) {
    return ProcessHandle.of(Long.parseLong(pid)).filter(ProcessHandle::isAlive).isPresent()
        && !ProcessState.awaitGone(
            ProcessHandle.of(Long.parseLong(pid)).orElseThrow(), Duration.ofSeconds(5));
  }
}
