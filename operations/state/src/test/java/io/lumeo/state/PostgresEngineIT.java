package io.lumeo.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.state.StateDatabaseLocation.PasswordSupplier;
import io.lumeo.state.StateDatabaseLocation.PostgresDatabase;
import io.lumeo.testing.rig.PostgresServer;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PostgresEngineIT extends DatabaseContract {
  private static final PasswordSupplier PASSWORD = () -> Optional.of(PostgresServer.PASSWORD);

  @Override
  PostgresDatabase newLocation() {
    return place(PASSWORD);
  }

  private PostgresDatabase place(PasswordSupplier password) {
    var address = PostgresAddress.parse(PostgresServer.shared().newDatabase());
    return new PostgresDatabase(address, password, directory.resolve("state.db"));
  }

  private String sql(String statement) {
    return PostgresServer.shared().sql(((PostgresDatabase) place).address().database(), statement);
  }

  @Test
  void importsSqliteFileOnce() throws IOException {
    var file = directory.resolve("state.db");
    var all =
        """
        CREATE TABLE thing (
          id INTEGER PRIMARY KEY AUTOINCREMENT, user TEXT NOT NULL UNIQUE, size REAL, raw BLOB);
        CREATE TABLE part (
          thing INTEGER NOT NULL REFERENCES thing ON DELETE CASCADE, name TEXT,
          PRIMARY KEY (thing, name)) WITHOUT ROWID;
        CREATE INDEX thing_size ON thing (size) WHERE size IS NOT NULL;
        """;
    try (var before = StateDatabase.open(file)) {
      before.migrate("things", List.of(all));
      before.write(handle -> {
        handle.execute("INSERT INTO thing VALUES (5, 'äö', 1.5, x'00ff'), (6, 'B', NULL, NULL)");
        return handle.execute("INSERT INTO part VALUES (5, 'wheel')");
      });
    }
    var shown =
        "SELECT user, size, coalesce(length(raw), -1), name FROM thing LEFT JOIN part ON thing ="
            + " id";
    try (var database = StateDatabase.open(place)) {
      database.migrate("things", List.of(all));
      assertThat(
              sql(
                  "SELECT \"user\", size, raw, name FROM lumeo.thing LEFT JOIN lumeo.part ON thing"
                      + " = id ORDER BY id"))
          .isEqualTo("äö|1.5|\\x00ff|wheel\nB|||");
      database.write(handle -> handle.execute("INSERT INTO thing (\"user\") VALUES ('c')"));
      assertThat(sql("SELECT max(id) FROM lumeo.thing")).isEqualTo("7");

      var copy = directory.resolve("copy.db");
      database.copyTo(copy);
      try (var back = StateDatabase.open(copy)) {
        back.migrate("things", List.of(all));
        assertThat(
                back.<List<String>>read(handle ->
                    handle
                        .select(shown + " ORDER BY id")
                        .map((row, _) ->
                            "%s %s %s %s"
                                .formatted(
                                    row.getString(1),
                                    row.getObject(2),
                                    row.getInt(3),
                                    row.getString(4)))
                        .list()))
            .containsExactly("äö 1.5 2 wheel", "B null -1 null", "c null -1 null");
      }
    }
    assertThat(file).doesNotExist();
    assertThat(directory.resolve("state.db.moved-1")).exists();
  }

  @Test
  void doesNotImportFileInUse() throws IOException {
    try (var _ = StateDatabase.open(directory.resolve("state.db"))) {
      assertThatThrownBy(() -> StateDatabase.open(place))
          .isInstanceOf(StateDatabaseException.class)
          .hasMessageContainingAll("cannot import", "into postgresql://", "is in use by process");
    }
    StateDatabase.open(place).close();
  }

  @Test
  void reconnectsUnlessOwnershipChanged() throws IOException {
    try (var database = StateDatabase.open(place)) {
      database.migrate("notes", List.of(TABLE));
      cutAllConnections();
      database.write(handle -> handle.execute("INSERT INTO note VALUES (1, 'on')"));
      assertThat(database.<List<String>>read(DatabaseContract::texts)).containsExactly("on");

      cutAllConnections();
      try (var _ = StateDatabase.open(place)) {
        assertThatThrownBy(() -> database.write(handle -> handle.execute("DELETE FROM note")))
            .hasMessageContaining("is in use by process");
      }
      assertThatThrownBy(() -> database.write(handle -> handle.execute("DELETE FROM note")))
          .hasMessageContainingAll("took it over", "restart this process");
      assertThat(database.<List<String>>read(DatabaseContract::texts)).containsExactly("on");
    }
  }

  private void cutAllConnections() {
    sql(
        "SELECT count(pg_terminate_backend(pid, 10000)) FROM pg_stat_activity"
            + " WHERE datname = current_database() AND pid <> pg_backend_pid()");
  }

  /// The audit log is local to one machine.
  @Test
  void rejectsSharingWithRemoteOwner() throws IOException {
    try (var _ = StateDatabase.open(place)) {
      sql("UPDATE lumeo.state_charge SET process = 12, host = 'far'");
      assertThatThrownBy(() -> StateDatabase.ownerPid(place))
          .isInstanceOf(StateDatabaseException.class)
          .hasMessageContaining("is in use by process 12 on far; run the command on that host");
      assertThatThrownBy(() -> StateDatabase.openShared(place))
          .isInstanceOf(StateDatabaseException.class);
      StateDatabase.openReadOnly(place).close();
    }
  }

  @Test
  void errorsOmitPassword() throws IOException {
    var wrong = place(() -> Optional.of("hunter2"));
    assertThatThrownBy(() -> StateDatabase.open(wrong))
        .isInstanceOf(StateDatabaseException.class)
        .hasMessageContainingAll("cannot use " + wrong + ": ", "password authentication failed")
        .hasMessageNotContaining("hunter2");
    assertThatThrownBy(() ->
            StateDatabase.openReadOnly(
                place(() -> {
                  throw new IOException("there is no secret in /etc/lumeo/none");
                })))
        .isInstanceOf(StateDatabaseException.class)
        .hasMessageContaining("there is no secret in /etc/lumeo/none");
  }

  @Test
  void parsesPsqlUrls() {
    var address =
        PostgresAddress.parse(
            "postgresql://lumeo@db.example.com:5433/state?sslmode=verify-full&sslrootcert=/etc/ca.pem");
    assertThat(address.options()).containsEntry("sslrootcert", "/etc/ca.pem").hasSize(2);
    assertThat(address).hasToString("postgresql://lumeo@db.example.com:5433/state");
    assertThat(PostgresAddress.parse("postgresql://db/state").effectiveOptions())
        .containsEntry("sslmode", "verify-full");
    assertThat(PostgresAddress.parse("postgresql://db/state?sslmode=prefer").effectiveOptions())
        .containsEntry("sslmode", "prefer");
    assertThat(PostgresAddress.parse("postgresql://[::1]/state").effectiveOptions()).isEmpty();
    assertThat(PostgresAddress.parse("postgresql://[::1]/state"))
        .hasToString("postgresql://[::1]/state");
    for (var wrong :
        List.of(
            "postgresql://lumeo:hunter2@db/state",
            "postgresql://db",
            "mysql://db/state",
            "postgresql://db/state?password=hunter2",
            "hunter2 hunter2")) {
      assertThatThrownBy(() -> PostgresAddress.parse(wrong))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageNotContaining("hunter2");
    }
  }
}
