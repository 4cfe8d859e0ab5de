package io.lumeo.state;

import io.lumeo.common.DurableFiles;
import io.lumeo.state.StateDatabaseLocation.PostgresDatabase;
import io.lumeo.state.StateDatabaseLocation.SqliteFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jdbi.v3.core.Handle;

/// The state database, stored in a SQLite file or in PostgreSQL. Callers write SQL that both
/// accept, and DDL in SQLite's dialect. Commits survive a process or machine crash.
///
/// One process owns the database: opening it for writing takes an exclusive lock, and [#write]
/// admits one thread at a time. Other processes may [share it][#openShared] and add to shared
/// tables in serialized transactions, but must not modify data that the owner caches. Thread-safe.
public final class StateDatabase implements AutoCloseable {
  private static final int MAX_IDLE_CONNECTIONS = 8;
  private static final String VERSIONS = "component_version";

  private final StateDatabaseLocation location;
  private final DatabaseEngine engine;
  private final ConnectionPool readers;
  private final ConnectionPool writers;
  private final ReentrantLock writer = new ReentrantLock();

  private volatile boolean isClosed;

  /// A pool of database connections.
  ///
  /// @param idle idle connections, kept because opening costs more than most queries, and closing
  ///   the last one makes SQLite checkpoint its write-ahead log
  private record ConnectionPool(
      DatabaseEngine engine, Supplier<Handle> source, ConcurrentLinkedDeque<Handle> idle) {
    ConnectionPool(DatabaseEngine engine, Supplier<Handle> source) {
      this(engine, source, new ConcurrentLinkedDeque<>());
    }

    Handle acquire() {
      for (var kept = idle.pollFirst(); kept != null; kept = idle.pollFirst()) {
        if (engine.isOpen(kept)) {
          return kept;
        }
        kept.close();
      }
      return source.get();
    }

    void close() {
      for (var handle = idle.poll(); handle != null; handle = idle.poll()) {
        engine.close(handle);
      }
    }
  }

  private StateDatabase(StateDatabaseLocation location, DatabaseEngine engine) {
    this.location = location;
    this.engine = engine;
    this.readers = new ConnectionPool(engine, engine::reader);
    this.writers = new ConnectionPool(engine, engine::writer);
  }

  /// Opens a SQLite file as its owner.
  ///
  /// @throws StateDatabaseException if another process owns it, or it cannot be opened
  public static StateDatabase open(Path file) throws StateDatabaseException {
    return open(new SqliteFile(file));
  }

  /// Opens a state as its owner, creating it if there is none.
  ///
  /// @throws StateDatabaseException if another process owns it, naming that process, or if it
  ///   cannot be opened
  public static StateDatabase open(StateDatabaseLocation location) throws StateDatabaseException {
    return switch (location) {
      case SqliteFile(var file) -> {
        var database = new StateDatabase(location, SqliteEngine.owned(file));
        database.check(database::read);
        yield database;
      }
      case PostgresDatabase there -> {
        var engine = PostgresEngine.owned(there);
        var database = new StateDatabase(location, engine);
        database.check(database::write);
        database.importFormerFile(there.formerFile(), engine);
        yield database;
      }
    };
  }

  /// Returns the pid of the owning process on this machine, if any.
  ///
  /// @throws StateDatabaseException if the owner cannot be determined or runs on another machine,
  ///   which rules out shared access
  public static OptionalLong ownerPid(StateDatabaseLocation location) throws IOException {
    return switch (location) {
      case SqliteFile(var file) -> StateDatabaseLock.holder(file);
      case PostgresDatabase _ -> {
        try (var database = openReadOnly(location)) {
          yield database.localOwnerPid();
        }
      }
    };
  }

  private OptionalLong localOwnerPid() throws StateDatabaseException {
    var holder = read(PostgresOwnershipLock::holder);
    if (holder.isPresent() && !holder.get().isLocal()) {
      throw new StateDatabaseException(
          "%s is in use by %s; run the command on that host, or stop that process first"
              .formatted(location, holder.get()));
    }
    return holder.stream().mapToLong(PostgresOwnershipLock.Holder::process).findFirst();
  }

  /// Returns whether the database exists.
  ///
  /// @throws StateDatabaseException if the server cannot be queried
  public static boolean exists(StateDatabaseLocation location) throws StateDatabaseException {
    return switch (location) {
      case SqliteFile(var file) -> Files.exists(file);
      case PostgresDatabase _ -> {
        var database = openIfExists(location);
        database.ifPresent(StateDatabase::close);
        yield database.isPresent();
      }
    };
  }

  /// Opens a state read-only, if it exists.
  ///
  /// @throws StateDatabaseException if it cannot be read
  public static Optional<StateDatabase> openIfExists(StateDatabaseLocation location)
      throws StateDatabaseException {
    if (location instanceof SqliteFile(var file) && Files.notExists(file)) {
      return Optional.empty();
    }
    var database = openReadOnly(location);
    if (location instanceof SqliteFile || database.isInitialized()) {
      return Optional.of(database);
    }
    database.close();
    return Optional.empty();
  }

  /// Opens the database for writing concurrently with its owner on this machine.
  ///
  /// @throws StateDatabaseException if it is missing, unreadable, or owned by another machine
  public static StateDatabase openShared(StateDatabaseLocation location) throws IOException {
    var database = openUnowned(location, false);
    try {
      if (location instanceof PostgresDatabase) {
        database.localOwnerPid();
      }
      return database;
    } catch (IOException | RuntimeException e) {
      database.close();
      throw e;
    }
  }

  /// Opens a SQLite file read-only.
  ///
  /// @throws StateDatabaseException if it is missing or unreadable
  public static StateDatabase openReadOnly(Path file) throws StateDatabaseException {
    return openReadOnly(new SqliteFile(file));
  }

  /// Opens the database read-only, concurrently with its owner.
  ///
  /// @throws StateDatabaseException if it is missing or unreadable
  public static StateDatabase openReadOnly(StateDatabaseLocation location)
      throws StateDatabaseException {
    return openUnowned(location, true);
  }

  private static StateDatabase openUnowned(StateDatabaseLocation location, boolean readOnly)
      throws StateDatabaseException {
    var engine =
        switch (location) {
          case SqliteFile(var file) -> SqliteEngine.shared(file, readOnly);
          case PostgresDatabase there -> PostgresEngine.shared(there, readOnly);
        };
    var database = new StateDatabase(location, engine);
    database.check(database::read);
    return database;
  }

  /// Checks that it is usable, and closes it if not.
  private void check(Consumer<Function<Handle, Boolean>> transaction)
      throws StateDatabaseException {
    try {
      transaction.accept(handle -> engine.hasTable(handle, VERSIONS));
    } catch (RuntimeException e) {
      close();
      throw unusable(e);
    }
  }

  /// Checks that the owner can still read the database and begin a write. It writes nothing.
  ///
  /// @throws StateDatabaseException if the database is unreachable, damaged, replaced or taken over
  public void probe() throws IOException {
    try {
      engine.probe();
      write(handle -> engine.hasTable(handle, VERSIONS));
    } catch (RuntimeException e) {
      throw unusable(e);
    }
  }

  private StateDatabaseException unusable(RuntimeException failure) {
    return failure instanceof UncheckedIOException wrapped
            && wrapped.getCause() instanceof StateDatabaseException refused
        ? refused
        : new StateDatabaseException(engine.errorMessage(rootCause(failure)), failure);
  }

  private boolean isInitialized() {
    return read(handle -> engine.hasTable(handle, VERSIONS));
  }

  /// Imports the previous SQLite file when PostgreSQL is first used, then renames the file so that
  /// it is not confused with the live state.
  private void importFormerFile(Path file, PostgresEngine postgres) throws StateDatabaseException {
    if (Files.notExists(file) || isInitialized()) {
      return;
    }
    try {
      try (var former = open(file)) {
        former.read(from -> replace(postgres, from));
      }
      Files.move(file, unusedBackupPath(file));
    } catch (IOException | RuntimeException e) {
      close();
      throw new StateDatabaseException(
          "cannot import %s into %s: %s".formatted(file, location, rootCause(e).getMessage()), e);
    }
  }

  /// Returns an unused name in the file's directory.
  private static Path unusedBackupPath(Path file) {
    return IntStream.iterate(1, number -> number + 1)
        .mapToObj(
            number -> file.resolveSibling("%s.moved-%d".formatted(file.getFileName(), number)))
        .filter(Files::notExists)
        .findFirst()
        .orElseThrow();
  }

  private int replace(PostgresEngine postgres, Handle file) {
    return write(handle -> postgres.replace(handle, file));
  }

  /// Migrates one component's tables: runs its pending scripts in order, each in its own
  /// transaction. Scripts are only ever appended.
  ///
  /// @param component a name of its own for each user of the state
  /// @param scripts in SQLite's dialect
  /// @throws StateDatabaseException if the state was written by a newer version that knows more
  ///   scripts
  public void migrate(String component, List<String> scripts) throws StateDatabaseException {
    var applied =
        write(handle -> {
          if (!engine.hasTable(handle, VERSIONS)) {
            engine.run(
                handle,
                "CREATE TABLE component_version"
                    + " (component TEXT PRIMARY KEY, version INTEGER NOT NULL)");
          }
          return version(handle, component);
        });
    if (applied > scripts.size()) {
      throw new StateDatabaseException(
          "%s has schema version %d of %s, but this release supports only up to %d; upgrade Lumeo"
              .formatted(location, applied, component, scripts.size()));
    }
    for (var next = applied; next < scripts.size(); next++) {
      var script = scripts.get(next);
      var version = next + 1;
      write(handle -> {
        engine.run(handle, script);
        return handle.execute(
            "INSERT INTO component_version VALUES (?, ?)"
                + " ON CONFLICT (component) DO UPDATE SET version = excluded.version",
            component,
            version);
      });
    }
  }

  /// Returns whether a writer has created a component's tables.
  ///
  /// @param component the name passed to [#migrate]
  public boolean hasComponent(String component) {
    return read(handle -> engine.hasTable(handle, VERSIONS) && version(handle, component) > 0);
  }

  private static int version(Handle handle, String component) {
    return handle
        .select("SELECT version FROM component_version WHERE component = ?", component)
        .mapTo(Integer.class)
        .findOne()
        .orElse(0);
  }

  /// Runs `query` on a consistent snapshot. It must not write, and waits at most for a commit.
  public <T> T read(Function<Handle, T> query) {
    return withConnection(readers, handle -> engine.read(handle, query));
  }

  /// Runs `change` in an exclusive transaction, rolled back if it throws.
  public <T> T write(Function<Handle, T> change) {
    writer.lock();
    try {
      return withConnection(writers, handle -> engine.write(handle, change));
    } finally {
      writer.unlock();
    }
  }

  private <T> T withConnection(ConnectionPool handles, Function<Handle, T> work) {
    var handle = handles.acquire();
    var isReusable = engine.isReusableAfterFailure();
    try {
      var result = work.apply(handle);
      isReusable = true;
      return result;
    } finally {
      if (isReusable && !isClosed && handles.idle().size() < MAX_IDLE_CONNECTIONS) {
        handles.idle().addFirst(handle);
      } else {
        engine.close(handle);
      }
      if (isClosed) {
        handles.close();
      }
    }
  }

  /// Writes all committed data to a new, self-contained SQLite file. Readers are not blocked.
  /// Writers wait only where SQLite has a rollback journal.
  ///
  /// @param target must not be there, or be empty
  public void copyTo(Path target) {
    engine.copyTo(target);
  }

  /// Restores the database from a backup. It must not be in use.
  ///
  /// @param copy a SQLite file written by [#copyTo]; it is consumed
  /// @param backup where to save the existing database, as a SQLite file
  /// @return whether a database existed
  /// @throws StateDatabaseException if a process owns the database, or it cannot be opened
  public static boolean restore(StateDatabaseLocation location, Path copy, Path backup)
      throws IOException {
    var existed = exists(location);
    switch (location) {
      case SqliteFile(var file) -> {
        // The old file is not opened, because it may be damaged.
        try (var _ = StateDatabaseLock.acquire(file)) {
          for (var suffix : List.of("-wal", "-shm", "-journal", "")) {
            if (Files.exists(Path.of(file + suffix))) {
              Files.move(Path.of(file + suffix), Path.of(backup + suffix));
            }
          }
          DurableFiles.rename(copy, file);
        }
      }
      case PostgresDatabase there -> {
        var engine = PostgresEngine.owned(there);
        try (var database = new StateDatabase(location, engine);
            var source = openReadOnly(copy)) {
          database.check(database::write);
          if (existed) {
            database.copyTo(backup);
          }
          source.read(file -> database.replace(engine, file));
        }
        Files.delete(copy);
      }
    }
    return existed;
  }

  /// Its location, for messages.
  @Override
  public String toString() {
    return location.toString();
  }

  @Override
  public void close() {
    writer.lock();
    try {
      isClosed = true;
      readers.close();
      writers.close();
      engine.close();
    } finally {
      writer.unlock();
    }
  }

  private static Throwable rootCause(Throwable problem) {
    var cause = problem;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }
}
