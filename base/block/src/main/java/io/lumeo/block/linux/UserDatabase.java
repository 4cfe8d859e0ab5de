package io.lumeo.block.linux;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/// Finds the names of users and groups; see `getpwuid_r(3)`. A call may wait for LDAP, so its
/// caller must hold no lock. The JDK resolves a socket's peer under the lock that `close` needs.
/// Thread-safe.
@SuppressWarnings("restricted")
public final class UserDatabase {
  private static final int ERANGE = 34;

  /// More than `struct passwd` and `struct group` need. Both begin with the name.
  private static final int ENTRY_POINTERS = 16;

  private static final long MIN_BUFFER_BYTES = 16 << 10;
  private static final long MAX_BUFFER_BYTES = 16 << 20;
  private static final MethodHandle LOOKUP =
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS, ADDRESS, JAVA_LONG, ADDRESS));

  private UserDatabase() {}

  /// Returns a user's name, or the number if it has none.
  public static String userName(int uid) {
    return name(LinuxSyscalls.find("getpwuid_r"), uid);
  }

  /// Returns a group's name, or the number if it has none.
  public static String groupName(int gid) {
    return name(LinuxSyscalls.find("getgrgid_r"), gid);
  }

  private static String name(MemorySegment function, int id) {
    int error = ERANGE;
    for (long bytes = MIN_BUFFER_BYTES; error == ERANGE && bytes <= MAX_BUFFER_BYTES; bytes *= 4) {
      try (var arena = Arena.ofConfined()) {
        var entry = arena.allocate(ADDRESS, ENTRY_POINTERS);
        var buffer = arena.allocate(bytes, Long.BYTES);
        var result = arena.allocate(ADDRESS);
        error = (int) LOOKUP.invokeExact(function, id, entry, buffer, bytes, result);
        if (error == 0 && result.get(ADDRESS, 0).address() != 0) {
          return entry.get(ADDRESS, 0).reinterpret(bytes).getString(0);
        }
      } catch (Throwable e) {
        throw LinuxSyscalls.propagate(e);
      }
    }
    return Integer.toString(id);
  }
}
