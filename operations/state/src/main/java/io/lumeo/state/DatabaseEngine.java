package io.lumeo.state;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Function;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.statement.ColonPrefixSqlParser;
import org.jdbi.v3.core.statement.SqlParser;

/// The database backend, which hides the differences between SQLite and PostgreSQL. All other code
/// uses portable SQL: `ON CONFLICT` instead of `INSERT OR REPLACE`, and only common functions.
sealed interface DatabaseEngine permits SqliteEngine, PostgresEngine {
  /// Caches parsed statements for the whole process, since parsing costs more than running most of
  /// them.
  SqlParser PARSER = new ColonPrefixSqlParser();

  /// Makes a Jdbi use the shared parser.
  static Jdbi withSharedParser(Jdbi jdbi) {
    return jdbi.setSqlParser(PARSER);
  }

  /// A new read connection, with snapshot isolation.
  Handle reader();

  /// Opens a write connection.
  ///
  /// @throws java.io.UncheckedIOException wrapping a [StateDatabaseException] if another process
  ///   owns the database
  Handle writer();

  /// Runs `query` in a transaction with a consistent snapshot.
  <T> T read(Handle handle, Function<Handle, T> query);

  /// Runs `change` in a transaction that other writers wait for.
  <T> T write(Handle handle, Function<Handle, T> change);

  /// Detects damage that open connections would not notice.
  default void probe() throws IOException {}

  /// Whether an idle connection still works.
  boolean isOpen(Handle handle);

  /// Whether a connection can be reused after a failure.
  boolean isReusableAfterFailure();

  /// Closes a connection; its locks are free when this returns.
  void close(Handle handle);

  boolean hasTable(Handle handle, String name);

  /// Runs a DDL script in SQLite's dialect.
  void run(Handle handle, String script);

  /// Writes all committed data to a new SQLite file.
  void copyTo(Path target);

  /// The error message for an unusable database.
  String errorMessage(Throwable rootCause);

  void close();
}
