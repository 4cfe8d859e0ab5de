package io.lumeo.agent.monitoring;

import io.lumeo.state.PostgresAddress;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.state.StateDatabaseLocation.PostgresDatabase;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.PostgresServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// Runs the report scheduler tests with the state in PostgreSQL.
@Nightly
class ReportSchedulerInPostgresIT extends ReportSchedulerTest {
  private final StateDatabaseLocation location =
      new PostgresDatabase(
          PostgresAddress.parse(PostgresServer.shared().newDatabase()),
          () -> Optional.of(PostgresServer.PASSWORD),
          Path.of("none"));

  @Override
  MonitoringHarness harness(String yaml) throws IOException {
    return new MonitoringHarness(directory, location, yaml);
  }
}
