package io.lumeo.testing.rig;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A shell that undoes a test's changes to the machine, in reverse order. It acts when its input
/// ends, which also happens if this JVM is killed. Not thread-safe.
final class CleanupProcess implements AutoCloseable {
  private static final String SCRIPT =
      """
      PATH=$PATH:/usr/sbin:/sbin
      trap '' PIPE
      failed=0
      eval "$(tac)"
      exit $failed
      """;

  private final Process shell;

  CleanupProcess() {
    try {
      // Its own session protects it from a Ctrl-C.
      shell =
          new ProcessBuilder("setsid", "--wait", "sh", "-c", SCRIPT)
              .redirectErrorStream(true)
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Registers a one-line shell command, which sees the arguments as `$1`, `$2` and so on.
  void add(String command, Object... arguments) {
    var quoted =
        Stream.of(arguments)
            .map(argument -> "'" + argument.toString().replace("'", "'\\''") + "'")
            .collect(Collectors.joining(" "));
    try {
      shell
          .getOutputStream()
          .write("set -- %s; %s || failed=1\n".formatted(quoted, command).getBytes(UTF_8));
      shell.getOutputStream().flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Runs all commands, and then fails the test if one of them has failed.
  @Override
  public void close() {
    try {
      shell.getOutputStream().close();
      var output = new String(shell.getInputStream().readAllBytes(), UTF_8);
      if (shell.onExit().join().exitValue() != 0) {
        throw new AssertionError("the cleanup failed: " + output);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
