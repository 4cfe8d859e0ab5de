package io.lumeo.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Waits for process exit.
final class ProcessState {
  private ProcessState() {}

  /// Waits up to the timeout, and returns whether the process has exited.
  static boolean awaitGone(ProcessHandle process, Duration atMost) {
    boolean interrupted = Thread.interrupted();
    try {
      process.onExit().get(Math.max(0, atMost.toNanos()), TimeUnit.NANOSECONDS);
      return true;
    } catch (InterruptedException again) {
      interrupted = true;
      return isGone(process);
    } catch (ExecutionException | TimeoutException stillThere) {
      return isGone(process);
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// A zombie counts as exited.
  private static boolean isGone(ProcessHandle process) {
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
