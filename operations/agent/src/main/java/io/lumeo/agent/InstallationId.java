package io.lumeo.agent;

import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import io.lumeo.storage.StorageSystem;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jdbi.v3.core.Handle;

/// The identity of one Lumeo installation; several may manage the same host. The id lives in the
/// state, so a restored backup is the same installation.
///
/// @param id sixteen hexadecimal digits
public record InstallationId(String id) {
  /// The component name in the state database.
  public static final String COMPONENT = "installation";

  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE installation (
            id TEXT PRIMARY KEY
          ) WITHOUT ROWID;
          """);

  /// Reads the id from a state, creating one if there is none.
  ///
  /// @throws StateDatabaseException if a newer version wrote the state
  public static InstallationId open(StateDatabase database, RandomGenerator random)
      throws StateDatabaseException {
    database.migrate(COMPONENT, SCRIPTS);
    return database.write(handle ->
        idIn(handle)
            .map(InstallationId::new)
            .orElseGet(() -> {
              var id = HexFormat.of().toHexDigits(random.nextLong());
              handle.execute("INSERT INTO installation (id) VALUES (?)", id);
              return new InstallationId(id);
            }));
  }

  /// Reads the id from a state; empty if neither an agent nor a migration has run on it.
  public static Optional<InstallationId> in(StateDatabase database) {
    return database.read(InstallationId::idIn).map(InstallationId::new);
  }

  private static Optional<String> idIn(Handle handle) {
    return handle.createQuery("SELECT id FROM installation").mapTo(String.class).findFirst();
  }

  /// Returns the host scoped to this installation.
  public ManagedHost scope(ManagedHost host) {
    return host.with(new InstallationScopedStorageSystem(host.system(), this));
  }

  /// The reverse of [#scope]: returns the underlying shared system.
  public static StorageSystem unscoped(StorageSystem system) {
    return system instanceof InstallationScopedStorageSystem installed
        ? installed.shared()
        : system;
  }
}
