package io.lumeo.alerts;

import io.lumeo.state.PostgresAddress;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.state.StateDatabaseLocation.PostgresDatabase;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.PostgresServer;
import java.nio.file.Path;
import java.util.Optional;

/// Runs the alert engine tests with the state in PostgreSQL.
@Nightly
class AlertEngineInPostgresIT extends AlertEngineTest {
  private final StateDatabaseLocation place =
      new PostgresDatabase(
          PostgresAddress.parse(PostgresServer.shared().newDatabase()),
          () -> Optional.of(PostgresServer.PASSWORD),
          Path.of("none"));

  @Override
  StateDatabaseLocation place() {
    return place;
  }

  @Override
  String refusing(String name, String change, String table) {
    return """
    CREATE OR REPLACE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql
      AS 'BEGIN RAISE EXCEPTION ''full''; END';
    CREATE TRIGGER %s BEFORE %s ON %s FOR EACH ROW EXECUTE FUNCTION refuse()
    """
        .formatted(name, change, table);
  }

  @Override
  String taking(String name, String table) {
    return "DROP TRIGGER %s ON %s".formatted(name, table);
  }
}
