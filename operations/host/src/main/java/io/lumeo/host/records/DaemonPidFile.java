package io.lumeo.host.records;

import io.lumeo.block.StorageException;
import io.lumeo.common.RetryWindow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/// The PID file of a process that serves one attachment.
///
/// @param marker a path that only its command line has: PIDs are reused, and a zombie has no
///   arguments
public record DaemonPidFile(Path path, Path marker) {
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration POLL = Duration.ofMillis(5);

  /// Returns the process, if it runs.
  public Optional<ProcessHandle> process() throws IOException {
    try {
      var pid = Files.readString(path).strip();
      return pid.isEmpty()
          ? Optional.empty()
          : ProcessHandle.of(Long.parseLong(pid)).filter(this::isDaemon);
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  /// Asks the process to exit, and kills it if it does not.
  public void stop() throws IOException {
    if (!terminate(ProcessHandle::destroy)) {
      kill();
    }
  }

  /// Kills the process, and waits for its end.
  public void kill() throws IOException {
    if (!terminate(ProcessHandle::destroyForcibly)) {
      throw new StorageException.Busy(
          "the process in %s does not exit; check the kernel log".formatted(path));
    }
  }

  /// Exempts the process, which the kernel needs to free the dirty pages of its device.
  public void protectFromOomKiller() throws IOException {
    var pid = Files.readString(path).strip();
    try {
      Files.writeString(Path.of("/proc", pid, "oom_score_adj"), "-1000");
    } catch (IOException _) {
      // Root lacks CAP_SYS_RESOURCE in most containers, and the process works without this.
    }
  }

  /// Returns false if the process is still running after the timeout.
  private boolean terminate(Consumer<ProcessHandle> signal) throws IOException {
    var process = process();
    process.ifPresent(signal);
    var retries = new RetryWindow(EXIT_TIMEOUT, POLL);
    while (process.filter(this::isDaemon).isPresent()) {
      if (!retries.awaitNextAttempt()) {
        return false;
      }
    }
    return true;
  }

  private boolean isDaemon(ProcessHandle process) {
    return process.info().commandLine().orElse("").contains(marker.toString());
  }
}
