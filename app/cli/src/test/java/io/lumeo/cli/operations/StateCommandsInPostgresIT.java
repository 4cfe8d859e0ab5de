package io.lumeo.cli.operations;

import io.lumeo.testing.rig.PostgresServer;

/// Runs the state command tests with the state in PostgreSQL.
class StateCommandsInPostgresIT extends StateBackupCommandsTest {
  private final String address = PostgresServer.shared().newDatabase();

  @Override
  String database() {
    return "database: %s\ndatabasePassword: env:STATE".formatted(address);
  }
}
