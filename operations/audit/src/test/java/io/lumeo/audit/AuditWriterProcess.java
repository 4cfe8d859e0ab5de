package io.lumeo.audit;

import io.lumeo.state.PostgresAddress;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.state.StateDatabaseLocation.PostgresDatabase;
import io.lumeo.state.StateDatabaseLocation.SqliteFile;
import io.lumeo.testing.rig.PostgresServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/// A second process that appends to an audit log.
final class AuditWriterProcess {
  private AuditWriterProcess() {}

  /// Starts a process that appends the given number of records.
  static Process start(AuditLogLocation place, StateDatabaseLocation state, Path output, int count)
      throws IOException {
    return new ProcessBuilder(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                AuditWriterProcess.class.getName(),
                place.file().toString(),
                place.anchor().orElseThrow().toString(),
                Long.toString(place.rotateAtBytes()),
                state.toString(),
                Integer.toString(count)))
        .redirectErrorStream(true)
        .redirectOutput(output.toFile())
        .start();
  }

  private static StateDatabaseLocation state(String text) {
    return text.startsWith("postgresql:")
        ? new PostgresDatabase(
            PostgresAddress.parse(text),
            () -> Optional.of(PostgresServer.PASSWORD),
            Path.of("none"))
        : new SqliteFile(Path.of(text));
  }

  /// The entry point.
  public static void main(String[] arguments) throws IOException {
    var place =
        new AuditLogLocation(
            Path.of(arguments[0]),
            Optional.of(Path.of(arguments[1])),
            Long.parseLong(arguments[2]));
    try (var database = StateDatabase.openShared(state(arguments[3]));
        var log =
            AuditLog.open(
                place, database, InstantSource.system(), new Random(), SecretRedactor.none())) {
      for (int i = 0; i < Integer.parseInt(arguments[4]); i++) {
        log.append(AuditLogFixture.entry("other." + i));
      }
    }
  }
}
