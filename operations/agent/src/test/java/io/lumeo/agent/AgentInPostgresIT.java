package io.lumeo.agent;

import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.PostgresServer;

/// Runs the agent tests with the state in PostgreSQL.
@Nightly
class AgentInPostgresIT extends AgentTest {
  private final String address = PostgresServer.shared().newDatabase();

  @Override
  String database() {
    return "database: %s\ndatabasePassword: env:STATE".formatted(address);
  }

  @Override
  void fill(String table) {
    change(
        "ALTER TABLE %s ADD CONSTRAINT \"disk is full\" CHECK (false) NOT VALID".formatted(table));
  }

  @Override
  void free(String table) {
    change("ALTER TABLE %s DROP CONSTRAINT \"disk is full\"".formatted(table));
  }
}
