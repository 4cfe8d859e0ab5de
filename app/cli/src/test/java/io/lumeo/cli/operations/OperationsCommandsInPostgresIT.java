package io.lumeo.cli.operations;

import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.PostgresServer;

/// The same, remembered in PostgreSQL.
@Nightly
class OperationsCommandsInPostgresIT extends OperationsCommandsTest {
  private final String address = PostgresServer.shared().newDatabase();

  @Override
  String database() {
    return "database: %s\ndatabasePassword: env:STATE".formatted(address);
  }
}
