package io.lumeo.agent.watch;

import io.lumeo.state.PostgresAddress;
import io.lumeo.state.StateLocation;
import io.lumeo.state.StateLocation.PostgresDatabase;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.PostgresServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// Runs the monitoring tests with the state in PostgreSQL.
@Nightly
class WatchInPostgresIT extends WatchTest {
  private final StateLocation place =
      new PostgresDatabase(
          PostgresAddress.parse(PostgresServer.shared().newDatabase()),
          () -> Optional.of(PostgresServer.PASSWORD),
          Path.of("none"));

  @Override
  Station station(String yaml) throws IOException {
    return new Station(directory, place, yaml);
  }
}
