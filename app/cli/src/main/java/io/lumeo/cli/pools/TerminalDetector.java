package io.lumeo.cli.pools;

import java.io.IOException;
import java.nio.file.Path;

/// Detects which standard streams are terminals. The JDK answers only for input and output
/// together.
final class TerminalDetector {
  private static final Path OPEN_FILES = Path.of("/proc/self/fd");
  private static final int OUTPUT = 1;
  private static final int ERRORS = 2;

  private TerminalDetector() {}

  /// Whether stdout is redirected while stderr is a terminal, as in `lumeo pool dump > file`.
  static boolean isOnlyStderrATerminal() {
    return !isTerminal(OUTPUT) && isTerminal(ERRORS);
  }

  private static boolean isTerminal(int descriptor) {
    try {
      var file = OPEN_FILES.resolve(Integer.toString(descriptor)).toRealPath();
      return file.startsWith("/dev/pts") || file.toString().startsWith("/dev/tty");
    } catch (IOException _) {
      return false; // a pipe, or a system that does not tell
    }
  }
}
