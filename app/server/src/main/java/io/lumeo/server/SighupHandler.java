package io.lumeo.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/// Decides what SIGHUP means: reload the configuration, or exit because the process's terminal is
/// gone.
final class SighupHandler implements BooleanSupplier {
  private static final Path TERMINAL = Path.of("/dev/tty");

  private final boolean hadTerminal = hasTerminal();

  /// Whether to reload the configuration.
  @Override
  public boolean getAsBoolean() {
    if (hadTerminal && !hasTerminal()) {
      Thread.ofPlatform().name("terminal is gone").start(() -> System.exit(0));
      return false;
    }
    return true;
  }

  /// The device can be opened only while the process has a controlling terminal.
  private static boolean hasTerminal() {
    try {
      Files.newInputStream(TERMINAL).close();
      return true;
    } catch (IOException _) {
      return false;
    }
  }
}
