package io.lumeo.block.linux;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/// Sets the keepalive times of the TCP sockets of another process, through `pidfd_getfd(2)`. Needs
/// Linux 5.6 and the permission to trace that process.
@SuppressWarnings("restricted")
public final class TcpKeepaliveTuner {
  // The same on all architectures.
  private static final int SYS_PIDFD_OPEN = 434;
  private static final int SYS_PIDFD_GETFD = 438;
  private static final int IPPROTO_TCP = 6;
  private static final int TCP_KEEPIDLE = 4;
  private static final int TCP_KEEPINTVL = 5;

  private static final MemorySegment SYSCALL = LinuxSyscalls.find("syscall");
  private static final MethodHandle SETSOCKOPT =
      Linker.nativeLinker()
          .downcallHandle(
              LinuxSyscalls.find("setsockopt"),
              FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT));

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

  private static void tuneAndClose(int socket, int seconds) {
    try (var arena = Arena.ofConfined()) {
      var value = arena.allocateFrom(JAVA_INT, seconds);
      for (int option : new int[] {TCP_KEEPIDLE, TCP_KEEPINTVL}) {
        // Other kinds of socket reject the option.
        int _ = (int) SETSOCKOPT.invokeExact(socket, IPPROTO_TCP, option, value, Integer.BYTES);
      }
    } catch (Throwable e) {
      throw LinuxSyscalls.propagate(e);
    } finally {
      LinuxSyscalls.close(socket);
    }
  }

  private static int require(long pid, int result) throws IOException {
    if (result < 0) {
      throw new IOException(
          "cannot access the sockets of process %d: %s".formatted(pid, Errno.describe(-result)));
    }
    return result;
  }
}
