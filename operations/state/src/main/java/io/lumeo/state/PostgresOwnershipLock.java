package io.lumeo.state;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.jdbi.v3.core.Handle;

/// Exclusive ownership of a PostgreSQL state database: a session lock and a row that names the
/// owner. Each owner gets a new epoch, so a process that briefly lost the lock can detect an
/// intervening owner, which makes its caches stale.
///
/// Not thread-safe.
final class PostgresOwnershipLock {
  /// Bookkeeping tables, left out of copies.
  static final Set<String> TABLES = Set.of("state_charge", "state_script");

  private final StateDatabaseLocation.PostgresDatabase location;
  private long epoch;

  /// The current or last owner.
  record Holder(long epoch, long process, String host) {
    boolean isLocal() throws StateDatabaseException {
      return host.equals(thisHost());
    }

    @Override
    public String toString() {
      return "process %d on %s".formatted(process, host);
    }
  }

  PostgresOwnershipLock(StateDatabaseLocation.PostgresDatabase location) {
    this.location = location;
  }

  /// Takes ownership until the session ends.
  ///
  /// @throws StateDatabaseException if another process has it, or had it since this one lost it
  void acquire(Handle handle) throws StateDatabaseException {
    if (!PostgresLock.OWNER.tryAcquire(handle)) {
      var other = isPrepared(handle) ? last(handle) : Optional.<Holder>empty();
      throw new StateDatabaseException(
          "%s is in use by %s; stop that process, or use another database"
              .formatted(location, name(other)));
    }
    prepare(handle);
    var last = last(handle);
    if (epoch == 0) {
      epoch = last.map(Holder::epoch).orElse(0L) + 1;
      handle.execute("DELETE FROM state_charge");
      handle.execute(
          "INSERT INTO state_charge VALUES (?, ?, ?)",
          epoch,
          ProcessHandle.current().pid(),
          thisHost());
    } else if (last.isEmpty() || last.get().epoch() != epoch) {
      throw new StateDatabaseException(
          "the lock on %s was lost and %s took it over; restart this process"
              .formatted(location, name(last)));
    }
    PostgresLock.OWNER_PUBLISHED.tryAcquire(handle);
  }

  private static String name(Optional<Holder> holder) {
    return holder.map(Holder::toString).orElse("another process");
  }

  /// Accepts an existing schema, since the user may lack permission to create one.
  private static void prepare(Handle handle) {
    if (!isTrue(handle, "SELECT to_regnamespace('lumeo') IS NOT NULL")) {
      handle.execute("CREATE SCHEMA IF NOT EXISTS lumeo");
    }
    if (!isPrepared(handle)) {
      handle.execute(
          "CREATE TABLE IF NOT EXISTS state_script"
              + " (number BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, script TEXT NOT NULL)");
      handle.execute(
          "CREATE TABLE IF NOT EXISTS state_charge"
              + " (turn BIGINT NOT NULL, process BIGINT NOT NULL, host TEXT NOT NULL)");
    }
  }

  private static boolean isPrepared(Handle handle) {
    return isTrue(handle, "SELECT to_regclass('lumeo.state_charge') IS NOT NULL");
  }

  private static boolean isTrue(Handle handle, String query) {
    return handle.select(query).mapTo(Boolean.class).one();
  }

  private static Optional<Holder> last(Handle handle) {
    return handle
        .select("SELECT turn, process, host FROM state_charge")
        .map((row, _) -> new Holder(row.getLong(1), row.getLong(2), row.getString(3)))
        .findOne();
  }

  /// The current owner.
  static Optional<Holder> holder(Handle handle) {
    return isPrepared(handle) && PostgresLock.OWNER_PUBLISHED.isHeld(handle)
        ? last(handle)
        : Optional.empty();
  }

  private static String thisHost() throws StateDatabaseException {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException e) {
      throw new StateDatabaseException("cannot read the host name: " + e.getMessage(), e);
    }
  }
}
