package io.lumeo.cli.operations;

import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;

/// Runs the operations command tests with the state in PostgreSQL.
@Nightly
class OperationsCommandsInPostgresIT extends OperationsCommandsTest {
  private final String address = PostgresServer.shared().newDatabase();

  @Override
  String database() {
    return "database: %s\ndatabasePassword: env:STATE".formatted(address);
  }

  @Override
  void breakDatabase() throws IOException {
    var file = directory.resolve("lumeo.yaml");
    var closedPort = address.replaceFirst(":\\d+/", ":1/");
    Files.writeString(file, Files.readString(file).replace(address, closedPort));
  }
}
