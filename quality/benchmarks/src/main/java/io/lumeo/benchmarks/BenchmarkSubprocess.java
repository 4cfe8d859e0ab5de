package io.lumeo.benchmarks;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// An external process that runs to completion or in the background of a benchmark.
public final class BenchmarkSubprocess implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /// A server flushes all writes on shutdown, which can mean gigabytes of scattered blocks on a
  /// slow disk.
  private static final Duration UNTIL_DURABLE = Duration.ofMinutes(5);

  private final Process process;
  private final Path log;

  private BenchmarkSubprocess(Process process, Path log) {
    this.process = process;
    this.log = log;
  }

  /// Runs a command and returns its output.
  ///
  /// @throws IOException if it fails; the message includes the output
  public static String run(String... command) throws IOException, InterruptedException {
    return run(List.of(command));
  }

  /// Runs a command and returns its output.
  ///
  /// @throws IOException if it fails; the message includes the output
  public static String run(List<String> command) throws IOException, InterruptedException {
    return run(Set.of(0), command);
  }

  /// Runs a command and returns its output.
  ///
  /// @param fine the exit codes that count as success
  /// @throws IOException if it fails; the message includes the output
  public static String run(Set<Integer> fine, List<String> command)
      throws IOException, InterruptedException {
    var errors = Files.createTempFile("benchmark", ".err");
    try {
      var process = new ProcessBuilder(command).redirectError(errors.toFile()).start();
      process.getOutputStream().close();
      var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (!fine.contains(process.waitFor())) {
        throw new IOException(
            "%s failed with %d: %s%s"
                .formatted(
                    String.join(" ", command),
                    process.exitValue(),
                    output,
                    Files.readString(errors)));
      }
      return output;
    } finally {
      Files.delete(errors);
    }
  }

  /// Starts a command and returns when `ready` exists.
  public static BenchmarkSubprocess start(Path ready, Path log, List<String> command)
      throws IOException, InterruptedException {
    var program = launch(log, command);
    var deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!Files.exists(ready)) {
      if (program.process.waitFor(10, TimeUnit.MILLISECONDS) || System.nanoTime() > deadline) {
        program.close();
        throw new IOException(
            "%s did not get ready: %s".formatted(String.join(" ", command), Files.readString(log)));
      }
    }
    return program;
  }

  /// Starts a command, and does not wait for it.
  public static BenchmarkSubprocess launch(Path log, List<String> command) throws IOException {
    return new BenchmarkSubprocess(
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start(),
        log);
  }

  /// Kills the process and its descendants immediately.
  void kill() {
    var started = process.descendants().toList();
    process.destroyForcibly().onExit().join();
    started.forEach(ProcessHandle::destroyForcibly);
  }

  public long pid() {
    return process.pid();
  }

  /// Lets the process run for the given time.
  ///
  /// @throws IOException if it exits early; the message includes the output
  public void runFor(Duration span) throws IOException, InterruptedException {
    if (process.waitFor(span)) {
      throw new IOException("it has ended by itself: " + Files.readString(log));
    }
  }

  /// Stops the process gracefully and waits for it to exit. Also ends remaining descendants, such
  /// as `sshd` sessions.
  @Override
  public void close() throws IOException {
    var started = process.descendants().toList();
    try {
      end();
    } finally {
      started.forEach(ProcessHandle::destroy);
    }
  }

  private void end() throws IOException {
    process.destroy();
    try {
      if (!process.waitFor(UNTIL_DURABLE.toSeconds(), TimeUnit.SECONDS)) {
        process.destroyForcibly();
        throw new IOException("did not end when asked to; it said: " + Files.readString(log));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      process.destroyForcibly();
    }
  }
}
