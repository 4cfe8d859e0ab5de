package io.lumeo.block.linux;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;

/// Acts on the sockets of another process, through `pidfd_getfd(2)`. Needs Linux 5.6 and the
/// permission to trace that process.
public final class ForeignSockets {
  // The same on all architectures.
  private static final int SYS_PIDFD_OPEN = 434;
  private static final int SYS_PIDFD_GETFD = 438;
  private static final int IPPROTO_TCP = 6;
  private static final int TCP_KEEPIDLE = 4;
  private static final int TCP_KEEPINTVL = 5;
  private static final short AF_UNIX = 1;
  private static final int SOCKADDR_UN_BYTES = 110;
  private static final int SHUT_RDWR = 2;

  private static final MemorySegment SYSCALL = LinuxSyscalls.find("syscall");

  private ForeignSockets() {}

  /// Sets the idle time and the interval of the probes of all its TCP sockets.
  ///
  /// @throws IOException if the process is gone or its sockets are not accessible
  public static void setKeepalive(long pid, int seconds) throws IOException {
    forEachSocket(
        pid,
        socket -> {
          // Other kinds of socket reject the options.
          LinuxSyscalls.setsockopt(socket, IPPROTO_TCP, TCP_KEEPIDLE, seconds);
          LinuxSyscalls.setsockopt(socket, IPPROTO_TCP, TCP_KEEPINTVL, seconds);
        });
  }

  /// Gives a connected Unix socket an abstract address, by which [#shutDownPeers] finds it.
  ///
  /// @param label at most 80 ASCII characters
  /// @param peerPid the process at the other end
  /// @throws IOException if the socket has an address
  public static void label(int socket, String label, long peerPid) throws IOException {
    var address = abstractAddress("%s:%s:%x".formatted(label, peerPid, System.nanoTime()));
    require(peerPid, LinuxSyscalls.callWithBuffer("bind", socket, address));
  }

  /// Shuts down the other ends of the sockets with a [#label], even if their process is stopped.
  ///
  /// @throws IOException if the sockets of that process are not accessible
  public static void shutDownPeers(String label) throws IOException {
    var sockets = Files.readString(Path.of("/proc/net/unix"), StandardCharsets.ISO_8859_1);
    var found = Pattern.compile(" @(" + Pattern.quote(label) + ":(\\d{1,9}):)").matcher(sockets);
    while (found.find()) {
      var prefix = abstractAddress(found.group(1));
      long pid = Long.parseLong(found.group(2));
      if (ProcessHandle.of(pid).isPresent()) {
        forEachSocket(
            pid,
            socket -> {
              if (hasPeer(socket, prefix)) {
                LinuxSyscalls.call(LinuxSyscalls.find("shutdown"), socket, SHUT_RDWR, 0, 0);
              }
            });
      }
    }
  }

  private static byte[] abstractAddress(String name) {
    var path = ("\0" + name).getBytes(StandardCharsets.US_ASCII);
    var address = new byte[Short.BYTES + path.length];
    ByteBuffer.wrap(address).order(ByteOrder.nativeOrder()).putShort(AF_UNIX).put(path);
    return address;
  }

  private static boolean hasPeer(int socket, byte[] prefix) {
    try (var arena = Arena.ofConfined()) {
      var address = arena.allocate(SOCKADDR_UN_BYTES);
      var length = arena.allocateFrom(ValueLayout.JAVA_INT, SOCKADDR_UN_BYTES);
      return LinuxSyscalls.call(
                  LinuxSyscalls.find("getpeername"), socket, address.address(), length.address(), 0)
              == 0
          && address.asSlice(0, prefix.length).mismatch(MemorySegment.ofArray(prefix)) < 0;
    }
  }

  private static void forEachSocket(long pid, IntConsumer action) throws IOException {
    int process = require(pid, LinuxSyscalls.call(SYSCALL, SYS_PIDFD_OPEN, pid, 0, 0));
    try (var links =
        Files.newDirectoryStream(Path.of("/proc/" + pid, "fd"), ForeignSockets::isSocket)) {
      for (var link : links) {
        int socket =
            LinuxSyscalls.call(
                SYSCALL,
                SYS_PIDFD_GETFD,
                process,
                Integer.parseInt(String.valueOf(link.getFileName())),
                0);
        if (socket >= 0 || isSocket(link)) {
          action.accept(require(pid, socket));
          LinuxSyscalls.close(socket);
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

  private static int require(long pid, int result) throws IOException {
    if (result < 0) {
      throw new IOException(
          "cannot access the sockets of process %d: %s".formatted(pid, Errno.describe(-result)));
    }
    return result;
  }
}
