package io.lumeo.service.mount;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// Runs external programs.
final class ExternalToolRunner {
  /// The exit codes of a program that SIGINT or SIGTERM has ended.
  private static final Set<Integer> INTERRUPTED = Set.of(130, 143);

  /// A program's exit code and output.
  record ToolResult(int exitCode, String output) {}

  /// Runs a program to completion and captures stdout and stderr together.
  ///
  /// @param debianPackage the package to suggest if it is missing
  ToolResult run(String debianPackage, List<String> command) throws IOException {
    var process = start(debianPackage, new ProcessBuilder(command).redirectErrorStream(true));
    process.getOutputStream().close();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    int exitCode = await(process);
    if (INTERRUPTED.contains(exitCode)) {
      throw new InterruptedIOException("interrupted");
    }
    return new ToolResult(exitCode, output.strip());
  }

  /// Runs a program that has to succeed.
  String runChecked(String debianPackage, List<String> command) throws IOException {
    var outcome = run(debianPackage, command);
    if (outcome.exitCode() != 0) {
      throw new IOException(
          "'%s' failed: %s".formatted(String.join(" ", command), firstLine(outcome)));
    }
    return outcome.output();
  }

  /// Fails with the package to install if a program is missing.
  void requireInstalled(String debianPackage, String program) throws StorageException {
    if (!isInstalled(program)) {
      throw notInstalled(debianPackage, program);
    }
  }

  private static StorageException notInstalled(String debianPackage, String program) {
    return new StorageException.Unsupported(
        "cannot run %s; install the package %s".formatted(program, debianPackage));
  }

  Process start(String debianPackage, ProcessBuilder builder) throws IOException {
    builder.command(withSystemPath(builder.command()));
    try {
      return builder.start();
    } catch (IOException e) {
      var program = builder.command().getFirst();
      if (isInstalled(program)) {
        // Ctrl-C also ends the JDK's helper process that starts programs.
        throw new IOException(
            "%s was interrupted or could not start (%s); run the command again"
                .formatted(program, e.getMessage()),
            e);
      }
      throw notInstalled(debianPackage, program);
    }
  }

  /// After `su` or under cron, `PATH` lacks the directories of `losetup`, `blkid` and `mkfs`.
  private static List<String> withSystemPath(List<String> command) {
    var resolved = new ArrayList<>(command);
    if (!isInstalled(command.getFirst())) {
      Stream.of("/usr/sbin", "/sbin")
          .map(directory -> Path.of(directory, command.getFirst()))
          .filter(Files::isExecutable)
          .findFirst()
          .ifPresent(program -> resolved.set(0, program.toString()));
    }
    return resolved;
  }

  private static boolean isInstalled(String program) {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(":", -1))
        .anyMatch(dir -> Files.isExecutable(Path.of(dir).resolve(program)));
  }

  private static int await(Process process) throws InterruptedIOException {
    try {
      return process.waitFor();
    } catch (InterruptedException e) {
      process.destroy();
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  private static String firstLine(ToolResult outcome) {
    return outcome.output().lines().findFirst().orElse("exit code " + outcome.exitCode());
  }
}
