package io.lumeo.audit;

import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.state.StateDatabaseLocation.SqliteFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

/// An audit log in a directory that tests can write, close and reopen.
final class AuditLogFixture implements AutoCloseable {
  static final Instant START = Instant.parse("2026-03-01T12:00:00Z");

  final AuditLogLocation place;
  final Path directory;
  final StateDatabaseLocation state;
  private final Random random = new Random(7);
  private Instant now = START;
  private StateDatabase database;
  private AuditLog log;

  AuditLogFixture(Path directory, boolean anchored, long rotateAtBytes) throws IOException {
    this(directory, new SqliteFile(directory.resolve("state.db")), anchored, rotateAtBytes);
  }

  AuditLogFixture(Path directory, StateDatabaseLocation state, boolean anchored, long rotateAtBytes)
      throws IOException {
    this.directory = directory;
    this.state = state;
    this.place =
        new AuditLogLocation(
            directory.resolve("log/audit.jsonl"),
            anchored ? Optional.of(directory.resolve("anchor")) : Optional.empty(),
            rotateAtBytes);
    open();
  }

  void open() throws IOException {
    database = StateDatabase.open(state);
    log =
        AuditLog.open(
            place, database, () -> now, random, SecretRedactor.of(() -> List.of("hunter2")));
  }

  AuditLog log() {
    return log;
  }

  StateDatabase database() {
    return database;
  }

  void stop() throws IOException {
    log.close();
    database.close();
  }

  void reopen() throws IOException {
    stop();
    open();
  }

  AuditRecord add(String verb) throws IOException {
    now = now.plusSeconds(1);
    return log.append(entry(verb));
  }

  void add(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      add("test." + i);
    }
  }

  static AuditEntry entry(String verb) {
    return AuditEntry.of("uid:0", "local", verb, AuditResult.DONE, "because")
        .withTargets(List.of("uuid-1", "uuid-2"), "plan-hash")
        .withCommands(
            List.of(
                new ExecutedCommand(
                    List.of("lvcreate", "-s", "vg/äöü"), 0, Duration.ofMillis(120))),
            Duration.ofMillis(250),
            Optional.of("vg0-17.vg"))
        .withChanges(
            new TreeMap<>(Map.of("sizeBytes", "10", "seqno", "4")),
            new TreeMap<>(Map.of("sizeBytes", "20", "seqno", "5")));
  }

  /// Verifies the log from outside the writing process.
  AuditChainStatus verify() throws IOException {
    return AuditLog.verify(place, Optional.of(database));
  }

  Path file() {
    return place.file();
  }

  List<String> lines() throws IOException {
    return Files.readAllLines(file());
  }

  @Override
  public void close() throws IOException {
    stop();
  }
}
