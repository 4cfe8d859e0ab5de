package io.lumeo.audit;

import io.lumeo.state.PostgresAddress;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.state.StateDatabaseLocation.PostgresDatabase;
import io.lumeo.testing.rig.PostgresServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// Runs the inherited tests against PostgreSQL.
class AuditLogInPostgresIT extends AuditLogIT {
  private final StateDatabaseLocation place =
      new PostgresDatabase(
          PostgresAddress.parse(PostgresServer.shared().newDatabase()),
          () -> Optional.of(PostgresServer.PASSWORD),
          Path.of("none"));

  @Override
  AuditLogFixture journal(boolean anchored, long rotateAtBytes) throws IOException {
    return new AuditLogFixture(directory, place, anchored, rotateAtBytes);
  }
}
