package io.lumeo.block.linux;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;

/// Replaces this JVM with a new one, which keeps its process ID, standard streams and the exact
/// bytes of its command line. See `execv(3)`.
public final class ProcessRestarter {
  private ProcessRestarter() {}

  /// Restarts with an additional environment variable, and never returns normally. Call it before
  /// anything is opened or read, because no shutdown hook runs.
  ///
  /// @throws IOException if `/proc` is not mounted or the JVM cannot be executed
  public static void restartWith(String variable, String value) throws IOException {
    var line = Files.readAllBytes(Path.of("/proc/self/cmdline"));
    var program = Files.readSymbolicLink(Path.of("/proc/self/exe")).toString();
    try (var arena = Arena.ofConfined()) {
      var strings = arena.allocateFrom(JAVA_BYTE, line);
      var arguments = new ArrayList<MemorySegment>();
      for (int at = 0; at < line.length; at++) {
        if (at == 0 || line[at - 1] == 0) {
          arguments.add(strings.asSlice(at));
        }
      }
      var pointers = arena.allocate(ADDRESS, arguments.size() + 1L); // ends with NULL
      for (int i = 0; i < arguments.size(); i++) {
        pointers.setAtIndex(ADDRESS, i, arguments.get(i));
      }
      int result =
          LinuxSyscalls.call(
              LinuxSyscalls.find("setenv"),
              arena.allocateFrom(variable).address(),
              arena.allocateFrom(value).address(),
              1,
              0);
      if (result == 0) {
        result =
            LinuxSyscalls.call(
                LinuxSyscalls.find("execv"),
                arena.allocateFrom(program).address(),
                pointers.address(),
                0,
                0);
      }
      throw new IOException("cannot execute %s: errno %d".formatted(program, -result));
    }
  }
}
