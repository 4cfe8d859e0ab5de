package io.lumeo.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Waits for process exit.
final class ProcessExitWaiter {
  private ProcessExitWaiter() {}

  /// Waits up to the timeout, and returns whether the process has exited.
  static boolean awaitExit(ProcessHandle process, Duration timeout) {
    boolean interrupted = Thread.interrupted();
    try {
      process.onExit().get(Math.max(0, timeout.toNanos()), TimeUnit.NANOSECONDS);
      return true;
    } catch (InterruptedException again) {
      interrupted = true;
      return hasExited(process);
    } catch (ExecutionException | TimeoutException stillRunning) {
      return hasExited(process);
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// A zombie counts as exited.
  private static boolean hasExited(ProcessHandle process) {
    return !process.isAlive() || isZombie(process.pid());
  }

  /// See proc(5): the state follows the parenthesized name, which may itself contain parentheses.
  private static boolean isZombie(long pid) {
    try {
      var stat = Files.readString(Path.of("/proc", String.valueOf(pid), "stat"));
      return stat.substring(stat.lastIndexOf(')') + 1).strip().startsWith("Z");
    } catch (IOException gone) {
      return true;
    }
  }
}
