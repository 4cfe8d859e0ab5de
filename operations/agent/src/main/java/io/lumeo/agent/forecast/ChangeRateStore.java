package io.lumeo.agent.forecast;

import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/// Hourly change rates of volumes, measured from their classic snapshots' stores and used to size
/// the next store. Kept in the state file, since there is often no snapshot left when the next is
/// made. Thread-safe.
public final class ChangeRateStore {
  private static final String COMPONENT = "change-rates";
  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE change_rate (
            system TEXT NOT NULL,
            uuid TEXT NOT NULL,
            bytes_per_hour INTEGER NOT NULL,
            seen INTEGER NOT NULL,
            PRIMARY KEY (system, uuid)
          ) WITHOUT ROWID;
          """);

  /// Younger snapshots have seen too little.
  private static final Duration MIN_AGE = Duration.ofMinutes(10);

  private static final Duration RETENTION = Duration.ofDays(90);

  private final StateDatabase database;

  private ChangeRateStore(StateDatabase database) {
    this.database = database;
  }

  /// Opens the store, and creates its tables if needed.
  ///
  /// @throws StateDatabaseException if a newer version wrote the state file
  public static ChangeRateStore open(StateDatabase database) throws StateDatabaseException {
    database.migrate(COMPONENT, SCRIPTS);
    return new ChangeRateStore(database);
  }

  /// The rates in a read-only state file, which may have none.
  public static ChangeRateStore view(StateDatabase database) {
    return new ChangeRateStore(database);
  }

  /// Records the rates that a host's snapshots show now.
  void update(Inventory inventory, Instant now) {
    var rates = of(inventory, now);
    if (rates.isEmpty()) {
      return;
    }
    database.write(handle -> {
      rates.forEach((uuid, rate) ->
          handle.execute(
              "INSERT INTO change_rate VALUES (?, ?, ?, ?) ON CONFLICT (system, uuid)"
                  + " DO UPDATE SET bytes_per_hour = excluded.bytes_per_hour, seen = excluded.seen",
              inventory.system(),
              uuid,
              rate,
              now.toEpochMilli()));
      return handle.execute(
          "DELETE FROM change_rate WHERE seen < ?", now.minus(RETENTION).toEpochMilli());
    });
  }

  /// The rate of each origin with a classic snapshot, by uuid. The highest counts, since an older
  /// snapshot sees repeated overwrites only once.
  static Map<String, Long> of(Inventory inventory, Instant now) {
    var rates = new HashMap<String, Long>();
    for (var volume : inventory.volumes()) {
      var origin = volume.origin();
      var created = volume.createdAt();
      var store = volume.data();
      if (volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT
          && volume.health().state() != HealthStatus.State.INVALID
          && origin != null
          && created != null
          && store != null
          && !created.plus(MIN_AGE).isAfter(now)) {
        var hours = Duration.between(created, now).toMillis() / 3_600_000.0;
        rates.merge(origin, (long) Math.ceil(store.usedBytes() / hours), Math::max);
      }
    }
    return rates;
  }

  /// A volume's last known rate; empty if none.
  OptionalLong bytesPerHour(String system, String uuid) {
    if (!database.hasComponent(COMPONENT)) {
      return OptionalLong.empty();
    }
    var rate =
        database.read(handle ->
            handle
                .select(
                    "SELECT bytes_per_hour FROM change_rate WHERE system = ? AND uuid = ?",
                    system,
                    uuid)
                .mapTo(Long.class)
                .findOne());
    return rate.map(OptionalLong::of).orElseGet(OptionalLong::empty);
  }
}
