package io.lumeo.state;

import io.lumeo.common.MappedFiles;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Function;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.transaction.TransactionException;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteDataSource;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;
import org.sqlite.SQLiteOpenMode;

/// The SQLite backend. Any SQLite tool can read the file.
///
/// It uses a write-ahead log, so that readers never wait for the writer. Where the log's index
/// [must not be mapped][MappedFiles], it uses a rollback journal, and readers wait for a commit.
final class SqliteEngine implements DatabaseEngine {
  private final Path file;
  private final boolean readOnly;
  private final Jdbi jdbi;
  private final StateDatabaseLock lock;
  private final Optional<Object> inode;

  private SqliteEngine(Path file, SQLiteConfig config, boolean readOnly, StateDatabaseLock lock) {
    this.file = file;
    this.readOnly = readOnly;
    this.jdbi = DatabaseEngine.withSharedParser(Jdbi.create(source(file, config)));
    this.lock = lock;
    this.inode = inodeOf(file);
  }

  /// A file that this process owns. If missing it is created, readable by its owner only.
  static SqliteEngine owned(Path file) throws StateDatabaseException {
    var lock = StateDatabaseLock.acquire(file);
    try {
      if (Files.notExists(file)) {
        Files.createFile(
            file,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      }
      var config = writerConfig();
      config.setJournalMode(
          MappedFiles.isSafeToWrite(file)
              ? SQLiteConfig.JournalMode.WAL
              : SQLiteConfig.JournalMode.DELETE);
      return new SqliteEngine(file, config, false, lock);
    } catch (IOException e) {
      lock.close();
      throw new StateDatabaseException("cannot create %s: %s".formatted(file, e.getMessage()), e);
    }
  }

  /// A file that another process may own.
  static SqliteEngine shared(Path file, boolean readOnly) throws StateDatabaseException {
    if (Files.notExists(file)) {
      throw new StateDatabaseException(
          "state database %s does not exist; run the agent once, or specify the correct directory"
              .formatted(file));
    }
    if (!Files.isReadable(file)) {
      throw new StateDatabaseException(
          "no permission to read " + file, new AccessDeniedException(file.toString()));
    }
    return new SqliteEngine(
        file, readOnly ? readerConfig(file) : writerConfig(), readOnly, StateDatabaseLock.none());
  }

  /// Leaves the journal mode to the owner, who records it in the file.
  private static SQLiteConfig writerConfig() {
    var config = new SQLiteConfig();
    // Like FULL, and also syncs the deletion of a rollback journal.
    config.setPragma(SQLiteConfig.Pragma.SYNCHRONOUS, "EXTRA");
    return config;
  }

  /// With a rollback journal, a reader must be able to undo the transaction of a killed writer.
  private static SQLiteConfig readerConfig(Path file) {
    var config = new SQLiteConfig();
    config.setReadOnly(MappedFiles.isSafeToWrite(file));
    config.resetOpenMode(SQLiteOpenMode.CREATE);
    return config;
  }

  private static SQLiteDataSource source(Path file, SQLiteConfig config) {
    config.setBusyTimeout(10_000);
    config.enforceForeignKeys(true);
    var source = new SQLiteDataSource(config);
    source.setUrl("jdbc:sqlite:" + file.toAbsolutePath());
    return source;
  }

  @Override
  public Handle reader() {
    return jdbi.open();
  }

  @Override
  public Handle writer() {
    return jdbi.open();
  }

  @Override
  public <T> T read(Handle handle, Function<Handle, T> query) {
    return inTransaction(handle, "BEGIN", query);
  }

  /// Takes the write lock at the start: a transaction that read first would fail without waiting if
  /// another process wrote meanwhile.
  @Override
  public <T> T write(Handle handle, Function<Handle, T> change) {
    if (readOnly) {
      throw new IllegalStateException("state database %s is open read-only".formatted(file));
    }
    return inTransaction(handle, "BEGIN IMMEDIATE", change);
  }

  /// Uses SQL statements, because the driver begins and ends an extra transaction after each. A
  /// failed one ends with its [handle][#isReusableAfterFailure].
  private static <T> T inTransaction(Handle handle, String begin, Function<Handle, T> work) {
    execute(handle, begin);
    var result = work.apply(handle);
    execute(handle, "COMMIT");
    return result;
  }

  private static void execute(Handle handle, String sql) {
    try (var statement = handle.getConnection().createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new TransactionException(e);
    }
  }

  /// Open connections keep using a deleted file, and their cache hides an overwritten one.
  @Override
  public void probe() throws IOException {
    if (!inodeOf(file).equals(inode)) {
      throw new StateDatabaseException(
          "state database %s was removed or replaced while it was open".formatted(file));
    }
    try (var fresh = reader()) {
      var _ = fresh.select("SELECT count(*) FROM component_version").mapTo(Integer.class).one();
    }
  }

  /// Empty if the file is inaccessible, which its first use reports.
  private static Optional<Object> inodeOf(Path file) {
    try {
      return Optional.ofNullable(Files.readAttributes(file, BasicFileAttributes.class).fileKey());
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  @Override
  public boolean isOpen(Handle handle) {
    return true;
  }

  @Override
  public boolean isReusableAfterFailure() {
    return false;
  }

  @Override
  public void close(Handle handle) {
    handle.close();
  }

  @Override
  public boolean hasTable(Handle handle, String name) {
    return handle
            .select("SELECT count(*) FROM sqlite_schema WHERE type = 'table' AND name = ?", name)
            .mapTo(Integer.class)
            .one()
        == 1;
  }

  @Override
  public void run(Handle handle, String script) {
    handle.createScript(script).execute();
  }

  @Override
  public void copyTo(Path target) {
    try (var handle = writer()) {
      handle.execute("VACUUM INTO ?", target.toAbsolutePath().toString());
    }
  }

  @Override
  public String errorMessage(Throwable rootCause) {
    var advice =
        switch (rootCause instanceof SQLiteException e
            ? e.getResultCode()
            : SQLiteErrorCode.UNKNOWN_ERROR) {
          case SQLITE_BUSY, SQLITE_BUSY_RECOVERY, SQLITE_BUSY_TIMEOUT ->
              "another process is using it, so try again";
          case SQLITE_FULL,
              SQLITE_CANTOPEN,
              SQLITE_READONLY,
              SQLITE_READONLY_DIRECTORY,
              SQLITE_READONLY_ROLLBACK,
              SQLITE_IOERR_WRITE,
              SQLITE_IOERR_FSYNC,
              SQLITE_IOERR_TRUNCATE,
              SQLITE_IOERR_DELETE,
              SQLITE_IOERR_SHMOPEN,
              SQLITE_IOERR_SHMSIZE ->
              "check that its directory is writable, and that its file system has free space";
          default ->
              "restore it from a state backup, or move it away, which loses the accounts and the history, and stops the pruning of existing snapshots";
        };
    return "cannot read state database %s: %s; %s".formatted(file, rootCause.getMessage(), advice);
  }

  @Override
  public void close() {
    lock.close();
  }
}
