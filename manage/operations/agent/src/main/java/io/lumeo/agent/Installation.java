package io.lumeo.agent;

import io.lumeo.state.Database;
import io.lumeo.state.StateException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jdbi.v3.core.Handle;

/// One installation of Lumeo, among several that may look after the same host. Its state keeps its
/// id: whoever goes on with a state, or with a backup of it, is the same installation.
///
/// @param id sixteen hexadecimal digits
public record Installation(String id) {
  /// As the state calls it.
  public static final String COMPONENT = "installation";

  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE installation (
            id TEXT PRIMARY KEY
          ) WITHOUT ROWID;
          """);

  /// That of a state, which gets an id when it has none.
  ///
  /// @throws StateException if a newer program wrote the state
  static Installation open(Database database, RandomGenerator random) throws StateException {
    database.migrate(COMPONENT, SCRIPTS);
    return database.write(handle ->
        idIn(handle)
            .map(Installation::new)
            .orElseGet(() -> {
              var id = HexFormat.of().toHexDigits(random.nextLong());
              handle.execute("INSERT INTO installation (id) VALUES (?)", id);
              return new Installation(id);
            }));
  }

  /// That of a state in which an agent has begun; empty before.
  public static Optional<Installation> in(Database database) {
    return database.read(Installation::idIn).map(Installation::new);
  }

  private static Optional<String> idIn(Handle handle) {
    return handle.createQuery("SELECT id FROM installation").mapTo(String.class).findFirst();
  }

  /// The same host as this installation sees it.
  public HostSetup own(HostSetup host) {
    return host.with(new InstalledSystem(host.system(), this));
  }
}
