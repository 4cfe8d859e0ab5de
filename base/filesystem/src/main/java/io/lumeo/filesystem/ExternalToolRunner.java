package io.lumeo.filesystem;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Runs the programs that act on this host's devices. Unlike a [io.lumeo.commands.CommandRunner],
/// it has no timeout, because killing a repair or a resize does more harm than waiting.
/// Thread-safe.
public final class ExternalToolRunner {
  /// The exit codes of a program that SIGINT or SIGTERM has ended.
  private static final Set<Integer> INTERRUPTED = Set.of(130, 143);

  /// A program's exit code and output.
  public record ToolResult(int exitCode, String output) {
    private static final int MAX_REASON_LINES = 4;

    /// A version banner, the advice of `mount` to read the kernel log, or the geometry of an XFS.
    private static final Pattern NOISE =
        Pattern.compile(
            "\\S+ [\\d.]+\\S* \\(\\d+-\\w+-\\d+\\)|dmesg\\(1\\).*|(meta-data|data|naming|log|realtime)? *=.*|");

    /// The error of a failed program in one line: the end of its output, without any usage text.
    public String reason() {
      var lines =
          output
              .lines()
              .map(String::strip)
              .takeWhile(line -> !line.startsWith("Usage:"))
              .filter(NOISE.asMatchPredicate().negate())
              .map(line -> line.replaceFirst("\\.$", ""))
              .toList();
      var last = lines.subList(Math.max(0, lines.size() - MAX_REASON_LINES), lines.size());
      return last.isEmpty()
          ? "exit code " + exitCode
          : String.join("; ", last).replaceAll("\\p{C}", "?");
    }
  }

  public ExternalToolRunner() {}

  /// Whether systemd manages this host.
  public static boolean hasSystemd() {
    return Files.isDirectory(Path.of("/run/systemd/system"));
  }

  /// The arguments that start a program in a control group of its own, because stopping a service
  /// or a container kills every process in its group. A shutdown stops it last, and can still start
  /// it. Empty without systemd.
  ///
  /// @param description one line; the default is the command, and a script would break the unit
  ///   file
  public static List<String> ownScope(String description) {
    return hasSystemd()
        ? List.of(
            "systemd-run",
            "--scope",
            "--quiet",
            "--collect",
            "--description=Lumeo: " + description,
            "--property=DefaultDependencies=no")
        : List.of();
  }

  /// Runs a program to completion and captures stdout and stderr together.
  ///
  /// @param debianPackage the package to suggest if it is missing
  /// @throws IOException if it cannot start or is interrupted
  public ToolResult run(String debianPackage, List<String> command) throws IOException {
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
  ///
  /// @throws IOException with its [reason][ToolResult#reason] if it fails
  public String runChecked(String debianPackage, List<String> command) throws IOException {
    var outcome = run(debianPackage, command);
    if (outcome.exitCode() != 0) {
      throw new IOException(
          "'%s' failed: %s".formatted(String.join(" ", command), outcome.reason()));
    }
    return outcome.output();
  }

  /// Fails with the package to install if a program is missing.
  ///
  /// @throws StorageException.Unsupported if it is not on the `PATH`
  public void requireInstalled(String debianPackage, String program) throws StorageException {
    if (!isInstalled(program)) {
      throw notInstalled(debianPackage, program);
    }
  }

  /// Whether a program is in the path or in a system directory.
  public boolean canRun(String program) {
    return isInstalled(withSystemPath(List.of(program)).getFirst());
  }

  private static StorageException notInstalled(String debianPackage, String program) {
    return new StorageException.Unsupported(
        "cannot run %s; install the package %s".formatted(program, debianPackage));
  }

  /// Starts a program.
  ///
  /// @throws IOException if it is missing or cannot start
  public Process start(String debianPackage, ProcessBuilder builder) throws IOException {
    builder.command(withSystemPath(builder.command()));
    builder
        .environment()
        .merge("PATH", "/usr/sbin:/usr/bin:/sbin:/bin", (own, system) -> own + ":" + system);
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
}
