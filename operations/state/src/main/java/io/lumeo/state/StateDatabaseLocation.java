package io.lumeo.state;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// The location of the state database. Its text form is for messages, and has no secrets.
public sealed interface StateDatabaseLocation {

  /// A SQLite file.
  record SqliteFile(Path path) implements StateDatabaseLocation {
    @Override
    public String toString() {
      return path.toString();
    }
  }

  /// A PostgreSQL database.
  ///
  /// @param password read for every new connection
  /// @param formerFile the previous SQLite file; the first owner imports it
  record PostgresDatabase(PostgresAddress address, PasswordSupplier password, Path formerFile)
      implements StateDatabaseLocation {
    @Override
    public String toString() {
      return address.toString();
    }
  }

  /// Gives the password of a database.
  @FunctionalInterface
  interface PasswordSupplier {
    /// The password; without one it is that of `PGPASSFILE` or `~/.pgpass`, as for `psql`.
    ///
    /// @throws IOException if it cannot be read, never with any part of it in the message
    Optional<String> read() throws IOException;
  }
}
