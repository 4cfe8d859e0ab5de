package io.lumeo.configuration;

import io.lumeo.state.PostgresAddress;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.state.StateDatabaseLocation.PostgresDatabase;
import io.lumeo.testing.rig.PostgresServer;
import java.nio.file.Path;
import java.util.Optional;

/// Runs the inherited tests against PostgreSQL.
class ConfigurationSourceInPostgresIT extends ConfigurationLoaderTest {
  private final StateDatabaseLocation place =
      new PostgresDatabase(
          PostgresAddress.parse(PostgresServer.shared().newDatabase()),
          () -> Optional.of(PostgresServer.PASSWORD),
          Path.of("none"));

  @Override
  StateDatabaseLocation place() {
    return place;
  }
}
