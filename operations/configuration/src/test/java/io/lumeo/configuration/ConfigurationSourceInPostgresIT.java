package io.lumeo.configuration;

import io.lumeo.state.PostgresAddress;
import io.lumeo.state.StateLocation;
import io.lumeo.state.StateLocation.PostgresDatabase;
import io.lumeo.testing.rig.PostgresServer;
import java.nio.file.Path;
import java.util.Optional;

/// Runs the inherited tests against PostgreSQL.
class ConfigurationSourceInPostgresIT extends ConfigurationLoaderTest {
  private final StateLocation place =
      new PostgresDatabase(
          PostgresAddress.parse(PostgresServer.shared().newDatabase()),
          () -> Optional.of(PostgresServer.PASSWORD),
          Path.of("none"));

  @Override
  StateLocation place() {
    return place;
  }
}
