package io.lumeo.agent;

import io.lumeo.common.Sha256;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.StateFingerprint;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// The identity of one Lumeo installation; several may manage the same host. The id lives in the
/// state, so a restored backup is the same installation.
///
/// A [copy][StateFingerprint] of the state directory becomes a twin, whose id has the same second
/// half. Twins share their snapshots, but not what they have replicated: their pools may differ.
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
          """,
          "ALTER TABLE installation ADD COLUMN fingerprint TEXT;");
  private static final int HALF = 8;

  /// Reads the id from a state, creating one if there is none.
  ///
  /// @param directory the state directory
  /// @throws IOException if a newer version wrote the state, or the directory is inaccessible
  public static InstallationId open(StateDatabase database, Path directory, RandomGenerator random)
      throws IOException {
    database.migrate(COMPONENT, SCRIPTS);
    var installation =
        in(database, directory)
            .orElseGet(() -> new InstallationId(HexFormat.of().toHexDigits(random.nextLong())));
    var row =
        Map.<String, Object>of(
            "id", installation.id, "fingerprint", Json.writeString(StateFingerprint.of(directory)));
    if (!storedRow(database).equals(row)) {
      database.write(handle -> {
        handle.execute("DELETE FROM installation");
        return handle
            .createUpdate("INSERT INTO installation VALUES (:id, :fingerprint)")
            .bindMap(row)
            .execute();
      });
    }
    return installation;
  }

  /// Reads the id from a state; empty if neither an agent nor a migration has run on it.
  public static Optional<InstallationId> in(StateDatabase database, Path directory)
      throws IOException {
    var row = storedRow(database);
    if (!(row.get("id") instanceof String id)) {
      return Optional.empty();
    }
    if (row.get("fingerprint") instanceof String json && Files.exists(directory)) {
      var here = StateFingerprint.of(directory);
      if (here.isCopyOf(
          JsonRecordMapper.fromStoredTree(
              Json.read("the fingerprint", json.getBytes(StandardCharsets.UTF_8)),
              StateFingerprint.class))) {
        return Optional.of(
            new InstallationId(Sha256.hex(id + here).substring(0, HALF) + id.substring(HALF)));
      }
    }
    return Optional.of(new InstallationId(id));
  }

  /// The installation that a host is [scoped][#scope] to.
  public static Optional<InstallationId> of(ManagedHost host) {
    return host.system().extension(InstallationId.class);
  }

  /// Whether another installation descends from the same state directory.
  public boolean isTwin(String other) {
    return other.endsWith(id.substring(HALF));
  }

  private static Map<String, Object> storedRow(StateDatabase database) {
    return database
        .read(handle -> handle.createQuery("SELECT * FROM installation").mapToMap().findFirst())
        .orElse(Map.of());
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
