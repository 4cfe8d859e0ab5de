package io.lumeo.block.linux;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.channels.ClosedChannelException;

/// Finds the process at the other end of a Unix socket. See `unix(7)`. Thread-safe.
@SuppressWarnings("restricted")
public final class PeerProcess {
  private static final int SOL_SOCKET = 1;
  private static final int SO_PEERCRED = 17;
  private static final int ESRCH = 3;
  private static final MemorySegment KILL = LinuxSyscalls.find("kill");
  private static final MemorySegment POLL = LinuxSyscalls.find("poll");
  private static final MethodHandle GETSOCKOPT =
      Linker.nativeLinker()
          .downcallHandle(
              LinuxSyscalls.find("getsockopt"),
              FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS, ADDRESS));

  /// The content of `struct ucred`.
  public record PeerCredentials(int pid, int uid, int gid) {}

  private PeerProcess() {}

  /// Returns the ID of the process that connected; 0 for TCP, or if it is outside this PID
  /// namespace.
  ///
  /// @throws IOException if the socket is closed
  public static long pidOf(int descriptor) throws IOException {
    return credentialsOf(descriptor).pid();
  }

  /// Returns the IDs of the process that connected. Unlike the JDK's `SO_PEERCRED`, this does not
  /// ask the user database.
  ///
  /// @throws IOException if the socket is closed
  public static PeerCredentials credentialsOf(int descriptor) throws IOException {
    try (var arena = Arena.ofConfined()) {
      var credentials = arena.allocate(JAVA_INT, 3);
      var length = arena.allocateFrom(JAVA_INT, (int) credentials.byteSize());
      if ((int) GETSOCKOPT.invokeExact(descriptor, SOL_SOCKET, SO_PEERCRED, credentials, length)
          == 0) {
        return new PeerCredentials(
            credentials.getAtIndex(JAVA_INT, 0),
            credentials.getAtIndex(JAVA_INT, 1),
            credentials.getAtIndex(JAVA_INT, 2));
      }
    } catch (Throwable e) {
      throw LinuxSyscalls.propagate(e);
    }
    throw new ClosedChannelException();
  }

  /// Whether the peer has closed or reset the connection, even if its data is still unread. See
  /// `poll(2)`.
  public static boolean hasHungUp(int descriptor) {
    try (var arena = Arena.ofConfined()) {
      // A `struct pollfd` that asks for no event gets only a hang-up or an error.
      var entry = arena.allocateFrom(JAVA_INT, descriptor, 0);
      return LinuxSyscalls.call(POLL, entry.address(), 1, 0, 0) > 0;
    }
  }

  /// Whether a process has this positive ID, even one that `/proc` hides.
  public static boolean exists(long pid) {
    return LinuxSyscalls.call(KILL, pid, 0, 0, 0) != -ESRCH;
  }
}
