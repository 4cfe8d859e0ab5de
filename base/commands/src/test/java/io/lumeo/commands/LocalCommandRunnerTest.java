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

class LocalCommandRunnerTest {
  private final LocalCommandRunner here = LocalCommandRunner.direct();

  @TempDir Path directory;

  /// `yes` runs until its pipe is closed.
  @Test
  void aFailedSinkClosesThePipe() throws Exception {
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
      var result = LocalCommandRunner.direct().run(HostCommand.of("yes").withSink(sink));
      assertThat(result.succeeded()).isFalse();
      assertThat(result.stdout()).isEmpty();
    }
    reader.join();
    assertThat(some.flip().getShort()).isEqualTo((short) ('y' << 8 | '\n'));
  }

  @Test
  void capturesOutputAndExitStatus() throws Exception {
    var result = here.run(HostCommand.of("sh", "-c", "echo out; echo err >&2; exit 7"));
    assertThat(result.exitCode()).isEqualTo(7);
    assertThat(result.stdout()).isEqualTo("out\n");
    assertThat(result.stderr()).isEqualTo("err\n");
    assertThat(result.succeeded()).isFalse();
    assertThat(result.truncated()).isFalse();
    assertThat(result.duration()).isPositive();
    assertThat(result.errorLine()).isEqualTo("err");
    assertThat(here.run(HostCommand.of("echo", "only this")).errorLine()).isEqualTo("only this");
  }

  @Test
  void itsEnvironmentIsCleanButForItsOwnVariables() throws Exception {
    var variables = here.run(HostCommand.of("env").with("LVM_SYSTEM_DIR", "/x y")).stdout();
    assertThat(variables.lines())
        .containsExactlyInAnyOrder(
            "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            "LC_ALL=C",
            "TZ=UTC",
            "LVM_SUPPRESS_FD_WARNINGS=1",
            "LVM_SYSTEM_DIR=/x y");
  }

  @Test
  void errorsAbbreviateLongCommands() {
    assertThat(HostCommand.of("lvm", "fullreport", "-o", "lv_uuid,".repeat(99)).toShortString())
        .isEqualTo("lvm fullreport …");
    assertThat(HostCommand.of("lvm", "lvs", "-o", "lv_uuid").toShortString())
        .isEqualTo("lvm lvs -o lv_uuid");
  }

  @Test
  void aPromptFindsItsInputClosed() throws Exception {
    var result = here.run(HostCommand.of("sh", "-c", "read answer || echo nobody answers"));
    assertThat(result.stdout()).isEqualTo("nobody answers\n");
  }

  @Test
  void inputIsReadToItsEnd() throws Exception {
    var text = "x".repeat(300_000) + "é";
    assertThat(here.run(HostCommand.of("cat").withInput(text)).stdout()).isEqualTo(text);
    assertThat(here.run(HostCommand.of("true").withInput(text)).succeeded())
        .as("not wanting it is fine")
        .isTrue();
  }

  @Test
  void excessOutputIsDroppedWithoutBlocking() throws Exception {
    var script = "head -c 1000000 /dev/zero | tr '\\0' a; echo done >&2";
    var result = here.run(HostCommand.of("sh", "-c", script).withOutputLimit(1000));
    assertThat(result.stdout()).isEqualTo("a".repeat(1000));
    assertThat(result.stderr()).isEqualTo("done\n");
    assertThat(result.truncated()).isTrue();
  }

  @Test
  void toleratesBinaryOutput() throws Exception {
    assertThat(here.run(HostCommand.of("printf", "a\\377b")).stdout()).isEqualTo("a\uFFFDb");
  }

  @Test
  void timeoutKillsTheProcessTree() throws Exception {
    var pids = directory.resolve("pids");
    var script = "for _ in 1 2; do sleep 1000 & echo $!; done > %s; echo $$ >> %s; echo up; wait";
    var command = HostCommand.of("sh", "-c", script.formatted(pids, pids));
    var process = new ProcessBuilder(command.arguments()).start();
    assertThat(process.getInputStream().readNBytes(2)).asString(US_ASCII).isEqualTo("up");
    var run =
        new ProcessRunner(
            HostCommand.of("sleep", "1000"),
            "h",
            Duration.ofSeconds(1),
            ProcessTerminator.BY_SIGNALS);
    assertThatThrownBy(() -> run.awaitResult(process, System.nanoTime()))
        .isInstanceOf(HostCommandException.TimedOut.class)
        .hasMessageContaining("sleep 1000")
        .hasMessageContaining("1 s");
    assertThat(Files.readAllLines(pids)).hasSize(3).noneMatch(LocalCommandRunnerTest::isRunning);
  }

  @Test
  void aStalledSinkTruncatesTheResult() throws Exception {
    var pipe = Pipe.open();
    try (var sink = pipe.sink();
        var _ = pipe.source()) {
      sink.configureBlocking(false);
      while (sink.write(ByteBuffer.allocate(4096)) > 0) {
        // until it is full
      }
      sink.configureBlocking(true);
      var command = HostCommand.of("head", "-c", "4096", "/dev/zero").withSink(sink);
      var process = new ProcessBuilder(command.arguments()).start();
      process.waitFor();
      var run =
          new ProcessRunner(command, "h", Duration.ofMillis(50), ProcessTerminator.BY_SIGNALS);
      var result = run.awaitResult(process, System.nanoTime());
      assertThat(result.succeeded()).isTrue();
      assertThat(result.truncated()).isTrue();
    }
  }

  @Test
  void killsAProcessThatIgnoresSigterm() {
    var script = "trap '' TERM; while :; do sleep 1; done";
    assertThatThrownBy(
            () -> here.run(HostCommand.of("sh", "-c", script).withTimeout(Duration.ofMillis(300))))
        .isInstanceOf(HostCommandException.TimedOut.class);
  }

  @Test
  void anUnkillableProcessIsReportedAsStuck() throws Exception {
    var spared = new ArrayList<ProcessHandle>();
    var deaf =
        new ProcessTerminator() {
          @Override
          public void terminate(ProcessHandle process) {}

          @Override
          public void kill(ProcessHandle process) {
            spared.add(process);
          }
        };
    var command = HostCommand.of("sleep", "1000").withTimeout(Duration.ofMillis(100));
    assertThatThrownBy(() ->
            new ProcessRunner(command, "this host", command.timeout(), deaf)
                .run(new ProcessBuilder("sleep", "1000")))
        .isInstanceOf(HostCommandException.Stuck.class)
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
                here.run(
                    HostCommand.of("sh", "-c", "echo $$ > %s; exec sleep 1000".formatted(pid)));
                outcome.complete(new AssertionError("it ended by itself"));
              } catch (HostCommandException | InterruptedException e) {
                outcome.complete(e);
              }
            });
    await().forever().until(() -> Files.exists(pid) && Files.size(pid) > 1);
    thread.interrupt();
    assertThat(outcome.get()).isInstanceOf(InterruptedException.class);
    assertThat(isRunning(Files.readString(pid).strip())).isFalse();
  }

  @Test
  void doesNotWaitForBackgroundChildren() throws Exception {
    var result = here.run(HostCommand.of("sh", "-c", "sleep 1000 & echo $!"));
    var left = ProcessHandle.of(Long.parseLong(result.stdout().strip())).orElseThrow();
    assertThat(ProcessExitWaiter.awaitExit(left, Duration.ZERO)).isFalse();
    assertThat(result.truncated()).isFalse();
    left.destroyForcibly();
  }

  @Test
  void aMissingProgramIsNotStarted() {
    assertThatThrownBy(() -> here.run(HostCommand.of("no-such-program", "x")))
        .isInstanceOf(HostCommandException.NotStarted.class)
        .hasMessageContaining("program 'no-such-program' was not found on ");
    assertThatThrownBy(() -> here.run(HostCommand.of(directory.resolve("none").toString())))
        .isInstanceOf(HostCommandException.NotStarted.class);
  }

  @Test
  void rejectsUnencodableArguments() {
    assertThatThrownBy(() -> ArgumentEncodingValidator.check(List.of("rm", "/data/ä"), US_ASCII))
        .isInstanceOf(HostCommandException.NotStarted.class)
        .hasMessageContaining("locale C.UTF-8");
  }

  @Test
  void validatesCommandsOnConstruction() {
    assertThatThrownBy(() -> HostCommand.of(List.of()))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> HostCommand.of("a", "b\0c"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> HostCommand.of("a").with("X Y", "z"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> HostCommand.of("a").with("X", "z\0"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> HostCommand.of("a").withTimeout(Duration.ZERO))
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(HostCommand.of("lvs", "x").program()).isEqualTo("lvs");
  }

  /// Uses a fake `sudo` that handles these options like the real one and never prompts.
  @Test
  void theWrapperEnforcesTheTimeoutUnderSudo() throws Exception {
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
        new RemoteCommandTimeoutWrapper(
            HostCommand.of("sleep", "60").withTimeout(Duration.ofMillis(800)), true);
    var line = wrapper.arguments();
    assertThat(line).startsWith("sudo", "-n", "--", "env", "-i").endsWith("1", "sleep", "60");
    line.set(0, sudo.toString());
    var run =
        new ProcessRunner(
            wrapper.command(), "h", wrapper.outerTimeout(), ProcessTerminator.BY_SIGNALS);
    var result = run.run(new ProcessBuilder(line));
    assertThatThrownBy(() -> wrapper.interpret(result, "h"))
        .isInstanceOf(HostCommandException.TimedOut.class);
  }

  @Test
  void aCommandThatOutlivesItsWrapperIsStuck() {
    var wrapper = new RemoteCommandTimeoutWrapper(HostCommand.of("dd"), true);
    var run =
        new ProcessRunner(
            wrapper.command(), "h", Duration.ofMillis(200), ProcessTerminator.BY_SIGNALS);
    assertThatThrownBy(() -> wrapper.run(run, new ProcessBuilder("sleep", "60")))
        .isInstanceOf(HostCommandException.Stuck.class)
        .hasMessageContaining("60 s");
  }

  @Test
  void aSudoFailureIsNotStarted() {
    var wrapper = new RemoteCommandTimeoutWrapper(HostCommand.of("lvs"), true);
    var refused =
        new CommandResult(1, "", "sudo: a password is required\n", Duration.ofMillis(5), false);
    assertThatThrownBy(() -> wrapper.interpret(refused, "h"))
        .isInstanceOf(HostCommandException.NotStarted.class)
        .hasMessageContaining("a password is required");
    var missing =
        new CommandResult(
            127, "", "timeout: failed to run command 'lvs'\n", Duration.ofMillis(5), false);
    assertThatThrownBy(() -> wrapper.interpret(missing, "h"))
        .isInstanceOf(HostCommandException.NotStarted.class);
    assertThatThrownBy(() -> new RemoteCommandTimeoutWrapper(HostCommand.of("a=b"), false))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void invokesTheSystemSudo() {
    var through = LocalCommandRunner.withSudo();
    assertThat(through.host()).isEqualTo("this host");
    var none = HostCommand.of("no-such-program");
    assertThatThrownBy(() -> through.run(none)).isInstanceOf(HostCommandException.NotStarted.class);
    assertThatThrownBy(() -> through.prefetch(List.of(none, HostCommand.of("true"))).run(none))
        .isInstanceOf(HostCommandException.NotStarted.class);
  }

  @Test
  void prefetchUsesASingleSudo() throws Exception {
    var asked = new ArrayList<List<String>>();
    var questions = List.of(HostCommand.of("echo", "it's"), HostCommand.of("sh", "-c", "exit 3"));
    var answers =
        PrefetchingCommandRunner.runBatch(
            LocalCommandRunner.direct(),
            true,
            questions,
            (summary, arguments) -> {
              asked.add(arguments);
              return new ProcessRunner(
                      summary.command(), "h", summary.outerTimeout(), ProcessTerminator.BY_SIGNALS)
                  .run(new ProcessBuilder(arguments.subList(3, arguments.size())));
            });
    assertThat(answers.run(questions.getFirst()).stdout()).isEqualTo("it's\n");
    assertThat(answers.run(questions.getLast()).exitCode()).isEqualTo(3);
    assertThat(asked).singleElement().asInstanceOf(LIST).startsWith("sudo", "-n", "--", "env");
  }

  private static boolean isRunning(String pid) {
    return ProcessHandle.of(Long.parseLong(pid)).filter(ProcessHandle::isAlive).isPresent()
        && !ProcessExitWaiter.awaitExit(
            ProcessHandle.of(Long.parseLong(pid)).orElseThrow(), Duration.ofSeconds(5));
  }

  @Test
  void anErrorKeepsTheCauseThatPrecedesTheAdvice() {
    var stderr =
        """
          WARNING: Sum of all thin volume sizes exceeds the size of the pool.
        modprobe: ERROR: could not insert 'dm_snapshot': Operation not permitted
          snapshot: Required device-mapper target(s) not detected in your kernel.
          Run `lvcreate --help' for more information.
        """;

    assertThat(new CommandResult(3, "", stderr, Duration.ZERO, false).errorLine())
        .startsWith("modprobe: ERROR")
        .endsWith("not detected in your kernel.");
  }
}
