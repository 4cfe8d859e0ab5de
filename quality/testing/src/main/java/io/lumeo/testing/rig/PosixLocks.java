package io.lumeo.testing.rig;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The POSIX record locks of this process. Java still calls a lock valid after the kernel has
/// dropped it, because another descriptor of its file was closed.
public final class PosixLocks {
  private PosixLocks() {}

  /// Returns whether this process holds one on `file`, without opening it.
  ///
  /// @throws IOException if the file does not exist
  public static boolean areHeldOn(Path file) throws IOException {
    var entry =
        ".* POSIX .* %d \\S+:%s .*"
            .formatted(ProcessHandle.current().pid(), Files.getAttribute(file, "unix:ino"));
    return Files.readAllLines(Path.of("/proc/locks")).stream()
        .anyMatch(line -> line.matches(entry));
  }
}
