package io.lumeo.state;

import io.lumeo.state.StateLocation.PostgresDatabase;
import io.lumeo.state.StateLocation.SqliteFile;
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
/// admits one thread at a time. Other processes may [share it][#openBeside] and add to shared
/// tables in serialized transactions, but must not modify data that the owner caches. Thread-safe.
public final class Database implements AutoCloseable {
  private static final int MOST_SPARE = 8;
  private static final String VERSIONS = "component_version";

  private final StateLocation place;
  private final Engine engine;
  private final Handles readers;
  private final Handles writers;
  private final ReentrantLock writer = new ReentrantLock();

  private volatile boolean isClosed;

  /// A pool of database connections.
  ///
  /// @param spare idle connections, kept because opening costs more than most queries, and closing
  ///     the last one makes SQLite checkpoint its write-ahead log
  private record Handles(
      Engine engine, Supplier<Handle> source, ConcurrentLinkedDeque<Handle> spare) {
    Handles(Engine engine, Supplier<Handle> source) {
      this(engine, source, new ConcurrentLinkedDeque<>());
    }

    Handle take() {
      for (var kept = spare.pollFirst(); kept != null; kept = spare.pollFirst()) {
        if (engine.isOpen(kept)) {
          return kept;
        }
        kept.close();
      }
      return source.get();
    }

    void close() {
      for (var handle = spare.poll(); handle != null; handle = spare.poll()) {
        engine.close(handle);
      }
    }
  }

  private Database(StateLocation place, Engine engine) {
    this.place = place;
    this.engine = engine;
    this.readers = new Handles(engine, engine::reader);
    this.writers = new Handles(engine, engine::writer);
  }

  /// Opens a SQLite file as its owner.
  ///
  /// @throws StateException if another process owns it, or it cannot be opened
  public static Database open(Path file) throws StateException {
    return open(new SqliteFile(file));
  }

  /// Opens a state as its owner, creating it if there is none.
  ///
  /// @throws StateException if another process owns it, naming that process, or if it cannot be
  ///   opened
  public static Database open(StateLocation place) throws StateException {
    return switch (place) {
      case SqliteFile(var file) -> {
        var database = new Database(place, Sqlite.owned(file));
        database.check(database::read);
        yield database;
      }
      case PostgresDatabase there -> {
        var engine = Postgres.owned(there);
        var database = new Database(place, engine);
        database.check(database::write);
        database.importFormerFile(there.formerFile(), engine);
        yield database;
      }
    };
  }

  /// Returns the pid of the owning process on this machine, if any.
  ///
  /// @throws StateException if the owner cannot be determined or runs on another machine, which
  ///     rules out shared access
  public static OptionalLong writerOf(StateLocation place) throws IOException {
    return switch (place) {
      case SqliteFile(var file) -> StateLock.holder(file);
      case PostgresDatabase _ -> {
        try (var database = openToRead(place)) {
          yield database.writerHere();
        }
      }
    };
  }

  private OptionalLong writerHere() throws StateException {
    var holder = read(PostgresOwnership::holder);
    if (holder.isPresent() && !holder.get().isHere()) {
      throw new StateException(
          "%s is in use by %s; run the command on that host, or stop that process first"
              .formatted(place, holder.get()));
    }
    return holder.stream().mapToLong(PostgresOwnership.Holder::process).findFirst();
  }

  /// Returns whether the database exists.
  ///
  /// @throws StateException if the server cannot be queried
  public static boolean isThere(StateLocation place) throws StateException {
    return switch (place) {
      case SqliteFile(var file) -> Files.exists(file);
      case PostgresDatabase _ -> {
        var database = openIfThere(place);
        database.ifPresent(Database::close);
        yield database.isPresent();
      }
    };
  }

  /// Opens a state read-only, if it exists.
  ///
  /// @throws StateException if it cannot be read
  public static Optional<Database> openIfThere(StateLocation place) throws StateException {
    if (place instanceof SqliteFile(var file) && Files.notExists(file)) {
      return Optional.empty();
    }
    var database = openToRead(place);
    if (place instanceof SqliteFile || database.holdsAnything()) {
      return Optional.of(database);
    }
    database.close();
    return Optional.empty();
  }

  /// Opens the database for writing concurrently with its owner on this machine.
  ///
  /// @throws StateException if it is missing, unreadable, or owned by another machine
  public static Database openBeside(StateLocation place) throws IOException {
    var database = openWithoutCharge(place, false);
    try {
      if (place instanceof PostgresDatabase) {
        database.writerHere();
      }
      return database;
    } catch (IOException | RuntimeException e) {
      database.close();
      throw e;
    }
  }

  /// Opens a SQLite file read-only.
  ///
  /// @throws StateException if it is missing or unreadable
  public static Database openToRead(Path file) throws StateException {
    return openToRead(new SqliteFile(file));
  }

  /// Opens the database read-only, concurrently with its owner.
  ///
  /// @throws StateException if it is missing or unreadable
  public static Database openToRead(StateLocation place) throws StateException {
    return openWithoutCharge(place, true);
  }

  private static Database openWithoutCharge(StateLocation place, boolean readOnly)
      throws StateException {
    var engine =
        switch (place) {
          case SqliteFile(var file) -> Sqlite.beside(file, readOnly);
          case PostgresDatabase there -> Postgres.beside(there, readOnly);
        };
    var database = new Database(place, engine);
    database.check(database::read);
    return database;
  }

  /// Checks that it is usable, and closes it if not.
  private void check(Consumer<Function<Handle, Boolean>> way) throws StateException {
    try {
      way.accept(handle -> engine.hasTable(handle, VERSIONS));
    } catch (RuntimeException e) {
      close();
      throw e instanceof UncheckedIOException wrapped
              && wrapped.getCause() instanceof StateException refused
          ? refused
          : new StateException(engine.errorMessage(rootMessage(e)), e);
    }
  }

  private boolean holdsAnything() {
    return read(handle -> engine.hasTable(handle, VERSIONS));
  }

  /// Imports the previous SQLite file when PostgreSQL is first used, then renames the file so that
  /// it is not confused with the live state.
  private void importFormerFile(Path file, Postgres postgres) throws StateException {
    if (Files.notExists(file) || holdsAnything()) {
      return;
    }
    try {
      try (var former = open(file)) {
        former.read(from -> replace(postgres, from));
      }
      Files.move(file, aside(file));
    } catch (IOException | RuntimeException e) {
      close();
      throw new StateException(
          "cannot import %s into %s: %s".formatted(file, place, rootMessage(e)), e);
    }
  }

  /// Returns an unused name in the file's directory.
  private static Path aside(Path file) {
    return IntStream.iterate(1, number -> number + 1)
        .mapToObj(
            number -> file.resolveSibling("%s.moved-%d".formatted(file.getFileName(), number)))
        .filter(Files::notExists)
        .findFirst()
        .orElseThrow();
  }

  private int replace(Postgres postgres, Handle file) {
    return write(handle -> postgres.replace(handle, file));
  }

  /// Migrates one component's tables: runs its pending scripts in order, each in its own
  /// transaction. Scripts are only ever appended.
  ///
  /// @param component a name of its own for each user of the state
  /// @param scripts in SQLite's dialect
  /// @throws StateException if the state was written by a newer version that knows more scripts
  public void migrate(String component, List<String> scripts) throws StateException {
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
      throw new StateException(
          "%s has schema version %d of %s, but this release supports only up to %d; upgrade Lumeo"
              .formatted(place, applied, component, scripts.size()));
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
  public boolean knows(String component) {
    return read(handle -> engine.hasTable(handle, VERSIONS) && version(handle, component) > 0);
  }

  private static int version(Handle handle, String component) {
    return handle
        .select("SELECT version FROM component_version WHERE component = ?", component)
        .mapTo(Integer.class)
        .findOne()
        .orElse(0);
  }

  /// Runs `query` on a consistent snapshot. Does not wait for the writer.
  public <T> T read(Function<Handle, T> query) {
    return with(readers, handle -> engine.read(handle, query));
  }

  /// Runs `change` in an exclusive transaction, rolled back if it throws.
  public <T> T write(Function<Handle, T> change) {
    writer.lock();
    try {
      return with(writers, handle -> engine.write(handle, change));
    } finally {
      writer.unlock();
    }
  }

  private <T> T with(Handles handles, Function<Handle, T> work) {
    var handle = handles.take();
    var isWell = engine.isReusableAfterFailure();
    try {
      var result = work.apply(handle);
      isWell = true;
      return result;
    } finally {
      if (isWell && !isClosed && handles.spare().size() < MOST_SPARE) {
        handles.spare().addFirst(handle);
      } else {
        engine.close(handle);
      }
      if (isClosed) {
        handles.close();
      }
    }
  }

  /// Writes all committed data to a new, self-contained SQLite file. Readers and writers are not
  /// blocked.
  ///
  /// @param target must not be there, or be empty
  public void copyTo(Path target) {
    engine.copyTo(target);
  }

  /// Restores the database from a backup. It must not be in use.
  ///
  /// @param copy a SQLite file written by [#copyTo]; it is consumed
  /// @param aside where to save the existing database, as a SQLite file
  /// @return whether a database existed
  /// @throws StateException if a process owns the database, or it cannot be opened
  public static boolean restore(StateLocation place, Path copy, Path aside) throws IOException {
    var wasThere = isThere(place);
    switch (place) {
      case SqliteFile(var file) -> {
        if (wasThere) {
          open(file).close(); // fails if it is in use; checkpoints the log
          Files.move(file, aside);
        }
        Files.move(copy, file);
      }
      case PostgresDatabase there -> {
        var engine = Postgres.owned(there);
        try (var database = new Database(place, engine);
            var source = openToRead(copy)) {
          database.check(database::write);
          if (wasThere) {
            database.copyTo(aside);
          }
          source.read(file -> database.replace(engine, file));
        }
        Files.delete(copy);
      }
    }
    return wasThere;
  }

  /// Its location, for messages.
  @Override
  public String toString() {
    return place.toString();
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

  private static String rootMessage(Throwable problem) {
    var cause = problem;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return String.valueOf(cause.getMessage());
  }
}
