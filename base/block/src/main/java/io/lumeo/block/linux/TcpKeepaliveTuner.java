package io.lumeo.block.linux;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/// Sets the keepalive times of the TCP sockets of another process, through `pidfd_getfd(2)`. Needs
/// Linux 5.6 and the permission to trace that process.

public final class TcpKeepaliveTuner {
  // The same on all architectures.
  private static final int SYS_PIDFD_OPEN = 434;
  private static final int SYS_PIDFD_GETFD = 438;
  private static final int IPPROTO_TCP = 6;
  private static final int TCP_KEEPIDLE = 4;
  private static final int TCP_KEEPINTVL = 5;

  private static final MemorySegment SYSCALL = LinuxSyscalls.find("syscall");

  private TcpKeepaliveTuner() {}

  /// Sets the idle time and the interval of the probes.
  ///
  /// @throws IOException if the process is gone or its sockets are not accessible
  public static void apply(long pid, int seconds) throws IOException {
    int process = require(pid, LinuxSyscalls.call(SYSCALL, SYS_PIDFD_OPEN, pid, 0, 0));
    try (var links =
        Files.newDirectoryStream(Path.of("/proc/" + pid, "fd"), TcpKeepaliveTuner::isSocket)) {
      for (var link : links) {
        int socket =
            LinuxSyscalls.call(
                SYSCALL,
                SYS_PIDFD_GETFD,
                process,
                Integer.parseInt(String.valueOf(link.getFileName())),
                0);
        if (socket >= 0 || isSocket(link)) {
          tuneAndClose(require(pid, socket), seconds);
        }
      }
    } finally {
      LinuxSyscalls.close(process);
    }
  }

  private static boolean isSocket(Path link) throws IOException {
    try {
      return Files.readSymbolicLink(link).toString().startsWith("socket:");
    } catch (NoSuchFileException _) {
      return false; // it has just been closed
    }
  }

  /// Other kinds of socket reject the options.
  private static void tuneAndClose(int socket, int seconds) {
    LinuxSyscalls.setsockopt(socket, IPPROTO_TCP, TCP_KEEPIDLE, seconds);
    LinuxSyscalls.setsockopt(socket, IPPROTO_TCP, TCP_KEEPINTVL, seconds);
    LinuxSyscalls.close(socket);
  }

  private static int require(long pid, int result) throws IOException {
    if (result < 0) {
      throw new IOException(
          "cannot access the sockets of process %d: %s".formatted(pid, Errno.describe(-result)));
    }
    return result;
  }
}
