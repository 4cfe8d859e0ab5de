package io.lumeo.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/// Runs an external program with an argument list, no input, a deadline and bounded output. If the
/// program is missing, the test fails and names the package to install.
///
/// ```
/// var info = ExternalTool.named("qemu-img").run("info", "--output=json", uri).expectSuccess().stdout();
/// ```
public final class ExternalTool {
  private static final int OUTPUT_LIMIT_BYTES = 64 << 20;
  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);
  private static final Path PACKAGES = Path.of("quality", "rig", "packages.txt");

  /// Debian keeps the administrator's programs out of an ordinary user's path.
  private static final List<String> MORE_DIRECTORIES =
      List.of("/usr/local/sbin", "/usr/sbin", "/sbin");

  private final List<String> command;
  private final Map<String, String> environment;
  private final Duration deadline;

  private ExternalTool(List<String> command, Map<String, String> environment, Duration deadline) {
    this.command = command;
    this.environment = environment;
    this.deadline = deadline;
  }

  /// Returns the tool with the given program name.
  public static ExternalTool named(String program) {
    return new ExternalTool(List.of(find(program).toString()), Map.of(), TestTimeouts.HANG);
  }

  /// Returns a tool for a command prefix, such as a loader with its options.
  public static ExternalTool of(List<String> command) {
    return new ExternalTool(List.copyOf(command), Map.of(), TestTimeouts.HANG);
  }

  /// Returns a copy that is killed after `deadline`. The default is [TestTimeouts#HANG].
  public ExternalTool within(Duration deadline) {
    return new ExternalTool(command, environment, deadline);
  }

  /// Returns a copy with an additional environment variable.
  public ExternalTool with(String variable, String value) {
    var more = new HashMap<>(environment);
    more.put(variable, value);
    return new ExternalTool(command, Map.copyOf(more), deadline);
  }

  /// Runs the program to completion. Arguments are converted to strings.
  public Result run(Object... arguments) {
    var line = Stream.concat(command.stream(), Stream.of(arguments).map(Object::toString)).toList();
    var builder = new ProcessBuilder(line).redirectInput(Path.of("/dev/null").toFile());
    builder.environment().putAll(environment);
    builder.environment().put("LC_ALL", "C.UTF-8");
    // Reading a pipe blocks a virtual thread's carrier, so two readers would starve all other
    // virtual threads on a two-CPU machine.
    try (var readers = Executors.newThreadPerTaskExecutor(Thread.ofPlatform().factory())) {
      var process = builder.start();
      var stdout = CompletableFuture.supplyAsync(() -> drain(process.getInputStream()), readers);
      var stderr = CompletableFuture.supplyAsync(() -> drain(process.getErrorStream()), readers);
      boolean ended = process.waitFor(deadline.toNanos(), NANOSECONDS);
      if (!ended) {
        // Process.destroyForcibly would also close the output and lose its tail, the most useful
        // part.
        killTree(process.toHandle());
        process.waitFor();
      }
      var result = new Result(line, process.exitValue(), stdout.get(), stderr.get());
      if (!ended) {
        throw new AssertionError("not done after " + deadline + ": " + result);
      }
      return result;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    } catch (ExecutionException failure) {
      throw new AssertionError("the output of " + line + " could not be read", failure);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while running " + line, interrupted);
    }
  }

  /// Kills the root last, because it may hold a mount namespace. The last process of a namespace
  /// unmounts its file systems, and a FUSE daemon that does so waits for itself, unkillably.
  static void killTree(ProcessHandle root) {
    killAndAwait(root.descendants().toList());
    root.descendants().forEach(ProcessHandle::destroyForcibly); // those started meanwhile
    root.destroyForcibly();
  }

  private static void killAndAwait(List<ProcessHandle> processes) {
    processes.forEach(ProcessHandle::destroyForcibly);
    long endNanos = System.nanoTime() + KILL_TIMEOUT.toNanos();
    while (processes.stream().anyMatch(ProcessHandle::isAlive)
        && System.nanoTime() - endNanos < 0) {
      LockSupport.parkNanos(Background.LOOK_AGAIN.toNanos());
    }
  }

  /// Starts the program in the background. It runs until it exits or is closed.
  public Background start(Object... arguments) {
    var line = Stream.concat(command.stream(), Stream.of(arguments).map(Object::toString)).toList();
    try {
      var output = Files.createTempFile("lumeo-tool-", ".log");
      var builder =
          new ProcessBuilder(line)
              .redirectInput(Path.of("/dev/null").toFile())
              .redirectErrorStream(true)
              .redirectOutput(output.toFile());
      builder.environment().putAll(environment);
      builder.environment().put("LC_ALL", "C.UTF-8");
      return new Background(line, builder.start(), output, deadline);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /// A background process.
  public static final class Background implements AutoCloseable {
    private static final Duration LOOK_AGAIN = Duration.ofMillis(5);

    private final List<String> line;
    private final Process process;
    private final Path output;
    private final Duration deadline;

    private Background(List<String> line, Process process, Path output, Duration deadline) {
      this.line = line;
      this.process = process;
      this.output = output;
      this.deadline = deadline;
    }

    /// The program's process id.
    public long pid() {
      return process.pid();
    }

    /// Waits until `ready` is true. Fails the test on timeout or if the program exits first.
    public Background await(BooleanSupplier ready) {
      long end = System.nanoTime() + deadline.toNanos();
      try {
        while (!ready.getAsBoolean()) {
          if (process.waitFor(LOOK_AGAIN.toNanos(), NANOSECONDS) || System.nanoTime() > end) {
            throw new AssertionError("%s did not get ready: %s".formatted(line, output()));
          }
        }
        return this;
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw new AssertionError("interrupted while waiting for " + line, interrupted);
      }
    }

    /// Returns the combined stdout and stderr so far.
    public String output() {
      try {
        return Files.readString(output);
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }

    /// Waits for the process to exit and returns its exit status.
    public int awaitEnd() {
      if (!endsWithin(deadline)) {
        throw new AssertionError("%s did not end: %s".formatted(line, output()));
      }
      return process.exitValue();
    }

    /// Waits for the process to exit, and returns whether it has.
    public boolean endsWithin(Duration timeout) {
      try {
        return process.waitFor(timeout.toNanos(), NANOSECONDS);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw new AssertionError("interrupted while waiting for " + line, interrupted);
      }
    }

    /// Kills the process with SIGKILL.
    public void kill() {
      process.toHandle().destroyForcibly();
      awaitEnd();
    }

    /// Kills the process and its descendants, so that none writes to a directory that the test then
    /// deletes. The process goes first, because a supervisor would restart the others.
    @Override
    public void close() {
      var descendants = process.descendants().toList();
      kill();
      killAndAwait(descendants);
      try {
        Files.deleteIfExists(output);
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }
  }

  private static String drain(InputStream stream) {
    try (stream) {
      byte[] bytes = stream.readNBytes(OUTPUT_LIMIT_BYTES);
      long more = stream.skip(Long.MAX_VALUE);
      if (more > 0) {
        throw new AssertionError("the program printed more than " + OUTPUT_LIMIT_BYTES + " bytes");
      }
      return new String(bytes, UTF_8);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /// Returns the path of a program.
  public static Path find(String program) {
    var directories =
        Stream.concat(
            Stream.of(System.getenv("PATH").split(":", -1))
                .filter(directory -> !directory.isEmpty()),
            MORE_DIRECTORIES.stream());
    return directories
        .map(directory -> Path.of(directory, program))
        .filter(Files::isExecutable)
        .findFirst()
        .orElseThrow(() ->
            new AssertionError(
                "%s is missing; install the package %s".formatted(program, packageOf(program))));
  }

  private static String packageOf(String program) {
    try (var lines = Files.lines(RepositoryPaths.path(PACKAGES))) {
      return lines
          .filter(line -> !line.startsWith("#"))
          .map(line -> List.of(line.strip().split("\\s+", -1)))
          .filter(fields -> fields.size() == 2 && fields.get(1).equals(program))
          .map(List::getFirst)
          .findFirst()
          .orElse("that gives it, and add it to " + PACKAGES);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /// The exit status and output of a program.
  public record Result(List<String> command, int exit, String stdout, String stderr) {
    /// Fails the test unless the program ended with 0.
    public Result expectSuccess() {
      return expectExit(0);
    }

    /// Fails the test unless the program ended with `status`.
    public Result expectExit(int status) {
      if (exit != status) {
        throw new AssertionError("exit status %d was expected: %s".formatted(status, this));
      }
      return this;
    }

    @Override
    public String toString() {
      return "%s%n  exit status %d%n  stdout: %s%n  stderr: %s"
          .formatted(String.join(" ", command), exit, shortened(stdout), shortened(stderr));
    }

    private static String shortened(String text) {
      int limit = 4000;
      return text.length() <= limit
          ? text.strip()
          : text.substring(0, limit) + "… (" + text.length() + " characters)";
    }
  }
}
