package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.service.client.PoolServerClient;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Runs `lumeo up` as a separate process.
final class LumeoProcess implements AutoCloseable {

  /// The timeout for any operation, sized for a heavily loaded machine.
  private static final int SECONDS = (int) TestTimeouts.HANG.toSeconds();

  private final Process process;
  private final Path directory;
  private final Path log;

  private LumeoProcess(Process process, Path directory, Path log) {
    this.process = process;
    this.directory = directory;
    this.log = log;
  }

  /// The exit code of a command and its combined stdout and stderr.
  record Outcome(int exitCode, String output) {}

  /// Starts the server and waits until it is ready.
  static LumeoProcess up(Path directory) throws Exception {
    var arguments = List.of("up", directory.toString(), "--rest", "0");
    return up(command(arguments), directory);
  }

  /// Starts the server in a separate network namespace. Needs root.
  static LumeoProcess upInOwnNetwork(Path directory) throws Exception {
    var command = command(List.of("up", directory.toString()));
    command
        .command()
        .addAll(
            0,
            List.of("unshare", "--net", "sh", "-c", "busybox ifconfig lo up && exec \"$@\"", "sh"));
    return up(command, directory);
  }

  /// Starts the server with SIGHUP ignored.
  static LumeoProcess upUnderNohup(Path directory) throws Exception {
    var command = command(List.of("up", directory.toString(), "--rest", "0"));
    command.command().add(command.command().indexOf(Launcher.path()), "nohup");
    return up(command, directory);
  }

  /// Starts the server in the given working directory, without specifying a pool directory.
  static LumeoProcess upIn(Path workingDirectory) throws Exception {
    var command = command(List.of("up", "--rest", "0"));
    return up(in(workingDirectory, command), workingDirectory.resolve("lumeo-data"));
  }

  private static LumeoProcess up(ProcessBuilder command, Path directory) throws Exception {
    var log = directory.resolveSibling(directory.getFileName() + ".log");
    var lumeo = new LumeoProcess(command.redirectOutput(log.toFile()).start(), directory, log);
    lumeo.awaitWelcome();
    return lumeo;
  }

  private static ProcessBuilder in(Path workingDirectory, ProcessBuilder command) {
    command.environment().remove("LUMEO_DIR");
    return command.directory(workingDirectory.toFile());
  }

  /// Starts an agent without waiting for it to be ready.
  ///
  /// @param variables additional environment variables
  static LumeoProcess agent(Path configuration, Path log, Map<String, String> variables)
      throws Exception {
    var command = command(List.of("up", "--agent-only", "--config", configuration.toString()));
    command.environment().putAll(variables);
    var process = command.redirectOutput(log.toFile()).start();
    return new LumeoProcess(process, log.resolveSibling("."), log);
  }

  /// Starts `lumeo up --config` and waits until it is ready.
  static LumeoProcess serve(Path configuration, Path log, Map<String, String> variables)
      throws Exception {
    var command = command(List.of("up", "--config", configuration.toString()));
    command.environment().putAll(variables);
    return serving(command, log);
  }

  /// Starts `lumeo up --config` with LVM commands delegated to a root helper.
  static LumeoProcess helped(Path configuration, Path log, Path helper) throws Exception {
    var arguments = List.of("up", "--config", configuration.toString());
    var command = command(MainWithRootHelper.class, arguments);
    command.environment().put(MainWithRootHelper.HELPER, helper.toString());
    return serving(command, log);
  }

  private static LumeoProcess serving(ProcessBuilder command, Path log) throws Exception {
    var process = command.redirectOutput(log.toFile()).start();
    var lumeo = new LumeoProcess(process, log.resolveSibling("."), log);
    lumeo.awaitTrue(() -> lumeo.log().contains("the console and the API: http"));
    return lumeo;
  }

  /// A condition to wait for.
  interface Condition {
    boolean isTrue() throws Exception;
  }

  /// Waits for the condition while the process is running.
  void awaitTrue(Condition condition) throws Exception {
    var deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(2L * SECONDS);
    while (!condition.isTrue()) {
      expectRunning();
      assertThat(System.nanoTime()).as(log()).isLessThan(deadline);
    }
  }

  /// Asserts that the process keeps running for a short time.
  void expectRunning() throws Exception {
    assertThat(process.waitFor(10, TimeUnit.MILLISECONDS)).as(log()).isFalse();
  }

  /// Returns the full command line.
  static List<String> commandLine(String... arguments) {
    return command(List.of(arguments)).command();
  }

  /// Returns the full command line with another main class.
  static List<String> commandLine(Class<?> main, List<String> arguments) {
    return command(main, arguments).command();
  }

  private static ProcessBuilder command(List<String> arguments) {
    return started(
        List.of(
            "JAVA_HOME=" + System.getProperty("java.home"),
            Launcher.OPTIONS_VARIABLE + "=" + Launcher.SHORT_LIVED,
            Launcher.path()),
        arguments);
  }

  /// Without the launcher and its caches, on the class path of the tests.
  private static ProcessBuilder command(Class<?> main, List<String> arguments) {
    return started(
        List.of(
            ProcessHandle.current().info().command().orElseThrow(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            // Otherwise the JVM prints a warning when another JVM has locked its file in /tmp.
            "-XX:-UsePerfData",
            "--enable-native-access=ALL-UNNAMED",
            "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
            "-ea",
            "-cp",
            System.getProperty("java.class.path"),
            main.getName()),
        arguments);
  }

  private static ProcessBuilder started(List<String> program, List<String> arguments) {
    // Tests that run in the background of a script, or under nohup, inherit an ignored SIGINT or
    // SIGHUP, which a JVM respects.
    var line = new ArrayList<>(List.of("env", "--default-signal=INT,HUP"));
    line.addAll(program);
    line.addAll(arguments);
    return new ProcessBuilder(line).redirectErrorStream(true);
  }

  /// Runs a command to completion.
  static Outcome run(String... arguments) throws Exception {
    return run(command(List.of(arguments)));
  }

  /// Runs a command in the given working directory, without specifying a pool directory.
  static Outcome runIn(Path workingDirectory, String... arguments) throws Exception {
    return run(in(workingDirectory, command(List.of(arguments))));
  }

  private static Outcome run(ProcessBuilder command) throws Exception {
    var process = command.start();
    process.getOutputStream().close();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor(SECONDS, TimeUnit.SECONDS)).isTrue();
    return new Outcome(process.exitValue(), output);
  }

  private void awaitWelcome() throws Exception {
    var deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
    while (!log().contains("Ctrl-C stops the server.")) {
      assertThat(process.waitFor(10, TimeUnit.MILLISECONDS)).as(log()).isFalse();
      assertThat(System.nanoTime()).as(log()).isLessThan(deadline);
    }
  }

  /// Waits until the server has noticed that its NBD clients disconnected.
  void awaitNoClients() throws Exception {
    var server = PoolServerClient.find(directory).orElseThrow();
    awaitTrue(() -> server.exports().stream().allMatch(export -> export.clients().isEmpty()));
  }

  UnixDomainSocketAddress socket() {
    return UnixDomainSocketAddress.of(directory.resolve("nbd.sock"));
  }

  long pid() {
    return process.pid();
  }

  /// Returns the output so far, which may end in a partial character.
  String log() throws IOException {
    return Files.exists(log) ? new String(Files.readAllBytes(log), StandardCharsets.UTF_8) : "";
  }

  /// Sends a signal and returns the exit code.
  int signal(String name) throws Exception {
    new ProcessBuilder("kill", "-" + name, Long.toString(pid())).inheritIO().start().waitFor();
    assertThat(process.waitFor(SECONDS, TimeUnit.SECONDS)).as(log()).isTrue();
    return process.exitValue();
  }

  /// Kills the process with SIGKILL.
  void kill() throws Exception {
    process.destroyForcibly();
    assertThat(process.waitFor(SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  @Override
  public void close() {
    process.destroyForcibly();
    process.onExit().orTimeout(SECONDS, TimeUnit.SECONDS).join();
  }
}
