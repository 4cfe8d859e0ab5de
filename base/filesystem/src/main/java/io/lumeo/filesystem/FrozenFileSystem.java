package io.lumeo.filesystem;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.common.RetryWindow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Keeps a file system of this host frozen until [#thaw]. Not thread-safe.
///
/// A [FileSystemFreeze] in a control group of its own freezes it, waits for the end of its input or
/// a timeout, and thaws it. Writers therefore resume even if this process is killed or hangs. If
/// that process is killed too, it leaves a mark in the lock file, and [#thawIfAbandoned] or the
/// next freeze thaws.
public final class FrozenFileSystem {
  /// The program during which the file system is frozen.
  private static final List<String> AWAIT_INPUT =
      List.of("sh", "-c", "echo frozen && exec timeout \"$FREEZE_SECONDS\" cat");

  private final Process process;
  private final Duration timeout;

  private FrozenFileSystem(Process process, Duration timeout) {
    this.process = process;
    this.timeout = timeout;
  }

  /// Flushes and freezes a file system. Requires root.
  ///
  /// @param device its `major:minor`
  /// @param lock a file on another file system, the same for all who freeze this one
  /// @param timeout limits the wait for the freeze, and then its duration; whole seconds
  /// @throws IOException if it is not frozen in time; it then does not stay frozen
  public static FrozenFileSystem freeze(Path mountPoint, String device, Path lock, Duration timeout)
      throws IOException {
    var command = new ArrayList<>(ExternalToolRunner.ownScope("freeze of device " + device));
    command.addAll(command(mountPoint, device, lock, timeout, AWAIT_INPUT));
    var process =
        new ExternalToolRunner()
            .start("util-linux", new ProcessBuilder(command).redirectErrorStream(true));
    try {
      awaitFrozen(process, timeout);
      return new FrozenFileSystem(process, timeout);
    } catch (IOException e) {
      process.getOutputStream().close();
      process.getInputStream().close();
      throw e;
    }
  }

  /// Polls, because a thread that is blocked in a read would keep the pipe open.
  private static void awaitFrozen(Process process, Duration timeout) throws IOException {
    var in = process.getInputStream();
    var output = new StringBuilder();
    var retries = new RetryWindow(timeout, Duration.ofMillis(2));
    do {
      boolean hasExited = !process.isAlive();
      output.append(new String(in.readNBytes(in.available()), UTF_8));
      if (output.indexOf("\nfrozen\n") >= 0) {
        return;
      }
      if (hasExited) {
        throw new IOException(
            new ExternalToolRunner.ToolResult(process.exitValue(), output.toString()).reason());
      }
    } while (retries.awaitNextAttempt());
    throw new IOException("its writes did not complete within %d s".formatted(timeout.toSeconds()));
  }

  /// Thaws a file system whose freezing process was killed. The parameters are those of [#freeze].
  public static void thawIfAbandoned(Path mountPoint, String device, Path lock) throws IOException {
    if (isMarked(lock)) {
      // It fails if the freeze is still held.
      new ExternalToolRunner()
          .run("dash", command(mountPoint, device, lock, Duration.ZERO, List.of()));
    }
  }

  private static List<String> command(
      Path mountPoint, String device, Path lock, Duration timeout, List<String> program) {
    var command =
        new ArrayList<>(
            List.of(
                "env",
                "FREEZE_DEVICE=" + device,
                "FREEZE_LOCK=" + lock,
                "FREEZE_SECONDS=" + timeout.toSeconds()));
    command.addAll(FileSystemFreeze.wrap(List.of(mountPoint.toString()), program));
    return command;
  }

  /// Whether a lock file records a freeze, held or abandoned.
  public static boolean isMarked(Path lock) {
    return lock.toFile().length() > 0;
  }

  /// Thaws the file system, and waits for that even if the thread is interrupted.
  ///
  /// @throws IOException if it did not stay frozen until now
  public void thaw() throws IOException {
    process.getOutputStream().close();
    int status =
        process
            .onExit()
            .thenApply(Process::exitValue)
            .completeOnTimeout(-1, timeout.toSeconds(), TimeUnit.SECONDS)
            .join();
    if (status < 0) {
      throw new IOException("its storage does not respond, and it is thawed as soon as that does");
    }
    if (status != 0) {
      throw new IOException("it was thawed before the snapshot was complete, or has failed");
    }
  }
}
