package io.lumeo.state;

import io.lumeo.state.StateDatabaseLocation.SqliteFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// A process that repeatedly probes the owner of a state file until its input ends.
final class OwnerProbeProcess {
  private OwnerProbeProcess() {}

  static Process start(Path state) throws IOException {
    return new ProcessBuilder(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                OwnerProbeProcess.class.getName(),
                state.toString()))
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }

  /// Prints one byte once it has started.
  public static void main(String[] arguments) throws IOException {
    var state = new SqliteFile(Path.of(arguments[0]));
    var asked = 0;
    while (System.in.available() == 0) {
      StateDatabase.ownerPid(state);
      if (asked++ == 0) {
        System.out.write('.');
        System.out.flush();
      }
    }
  }
}
