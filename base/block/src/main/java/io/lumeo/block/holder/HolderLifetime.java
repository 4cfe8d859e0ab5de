package io.lumeo.block.holder;

import io.lumeo.block.linux.PeerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The evidence by which a host can prove that one of its own clients is gone.
///
/// @param boot the kernel's boot ID
/// @param scope the inode of the namespace in which `pid` is valid, or the device of the parent of
///   `path`
/// @param pid 0 if there is no known process
/// @param startTicks distinguishes processes with the same ID; 0 if `/proc` hides it
/// @param path exists as long as the client; or empty
public record HolderLifetime(String boot, long scope, long pid, long startTicks, String path) {
  /// The index of `starttime` after the command name. See `proc_pid_stat(5)`.
  private static final int START_FIELD = 19;

  /// The lifetime of the process at the other end of a local socket, or else of this boot.
  ///
  /// @throws IOException if the socket is closed or `/proc` is unreadable
  public static HolderLifetime ofPeer(int descriptor) throws IOException {
    return ofProcess(PeerProcess.pidOf(descriptor));
  }

  /// The lifetime of a running process.
  public static HolderLifetime ofProcess(long pid) throws IOException {
    return new HolderLifetime(
        currentBoot(),
        pidNamespace(),
        pid,
        status(pid).map(fields -> Long.valueOf(fields.get(START_FIELD))).orElse(0L),
        "");
  }

  /// The lifetime of an existing file or directory, at most until a reboot.
  public static HolderLifetime ofPath(Path path) throws IOException {
    return new HolderLifetime(currentBoot(), parentDevice(path), 0, 0, path.toString());
  }

  /// Whether the client is certainly gone. Whatever cannot be seen from here counts as alive.
  ///
  /// @param isOwnHost whether the client is known to have run on this host, so that another boot ID
  ///   means a reboot
  public boolean hasEnded(boolean isOwnHost) {
    try {
      if (!boot.equals(currentBoot())) {
        return isOwnHost;
      }
      if (!path.isEmpty()) {
        return parentDevice(Path.of(path)) == scope && Files.notExists(Path.of(path));
      }
      return pid > 0
          && pidNamespace() == scope
          && status(pid).map(this::isZombieOrSuccessor).orElseGet(() -> !PeerProcess.exists(pid));
    } catch (IOException | InvalidPathException _) {
      return false;
    }
  }

  /// Whether its process is known to be stopped by a signal, such as `SIGSTOP`.
  public boolean isStopped() {
    return pid > 0 && status(pid).filter(fields -> fields.getFirst().equals("T")).isPresent();
  }

  /// Whether the two may describe the same client. A server in a container cannot see the process
  /// of a guest outside it. The scope is then only the server's own, and changes when it restarts.
  boolean isIndistinguishableFrom(HolderLifetime other) {
    return equals(other) || (isOnlyBoot() && other.isOnlyBoot() && boot.equals(other.boot));
  }

  private boolean isOnlyBoot() {
    return pid == 0 && path.isEmpty();
  }

  private boolean isZombieOrSuccessor(List<String> status) {
    return status.getFirst().equals("Z")
        || (startTicks != 0 && startTicks != Long.parseLong(status.get(START_FIELD)));
  }

  /// Empty if the process is gone or hidden.
  private static Optional<List<String>> status(long pid) {
    try {
      var text = Files.readString(Path.of("/proc/" + pid, "stat"), StandardCharsets.ISO_8859_1);
      return Optional.of(List.of(text.substring(text.lastIndexOf(')') + 2).split(" ", -1)));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private static String currentBoot() throws IOException {
    return Files.readAllLines(Path.of("/proc/sys/kernel/random/boot_id")).getFirst();
  }

  /// A kernel without PID namespaces has no such file.
  private static long pidNamespace() throws IOException {
    var namespace = Path.of("/proc/self/ns/pid");
    return Files.exists(namespace) ? (long) Files.getAttribute(namespace, "unix:ino") : 0;
  }

  private static long parentDevice(Path path) throws IOException {
    return (long) Files.getAttribute(path.resolveSibling(""), "unix:dev");
  }
}
