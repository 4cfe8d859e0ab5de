package io.lumeo.copies.restic;

import io.lumeo.common.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/// Identifies this process in locks, keys and snapshots.
final class LocalProcess {
  static final String HOST = read("/proc/sys/kernel/hostname").orElse("localhost");
  static final String USER = System.getProperty("user.name", "");

  /// Equal for processes that see each other's PIDs. Containers may share a host name.
  static final String PID_SCOPE = pidScope();

  private LocalProcess() {}

  /// Whether `/proc` shows a user's processes, which its option `hidepid` can prevent.
  static boolean seesProcessesOf(String user) {
    return read(user.equals(USER) ? "/proc/self/status" : "/proc/1/status").isPresent();
  }

  /// The names of the live processes that have this PID here or in a container; empty if the
  /// processes cannot be listed.
  static Optional<List<String>> namesOf(int pid) {
    var hasPid = Pattern.compile("(?m)^(Pid|NSpid):.*\\b" + pid + "$").asPredicate();
    try (var processes = Files.list(Path.of("/proc"))) {
      return Optional.of(
          processes
              .flatMap(process -> read(process + "/status").stream())
              .filter(status -> hasPid.test(status) && !status.contains("State:\tZ"))
              .map(status -> status.substring("Name:".length(), status.indexOf('\n')).strip())
              .toList());
    } catch (IOException _) {
      return Optional.empty();
    }
  }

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
      return Optional.empty(); // there is no /proc, or the process has ended
    }
  }
}
