package io.lumeo.copies.restic;

import io.lumeo.common.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/// Identifies this process in locks, keys and snapshots.
final class LocalProcess {
  static final String HOST = read("/proc/sys/kernel/hostname").orElse("localhost");
  static final String USER = System.getProperty("user.name", "");

  /// Equal for processes that see each other's PIDs. Containers may share a host name.
  static final String PID_SCOPE = pidScope();

  private LocalProcess() {}

  private static String pidScope() {
    try {
      return Sha256.hex(
          Files.readString(Path.of("/proc/sys/kernel/random/boot_id"))
              + Files.readSymbolicLink(Path.of("/proc/self/ns/pid"))
              + USER);
    } catch (IOException _) {
      return UUID.randomUUID().toString(); // without /proc, locks expire only by age
    }
  }

  private static Optional<String> read(String file) {
    try {
      return Optional.of(Files.readString(Path.of(file)).strip());
    } catch (IOException _) {
      return Optional.empty(); // there is no /proc
    }
  }
}
