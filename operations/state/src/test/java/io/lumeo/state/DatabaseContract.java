package io.lumeo.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jdbi.v3.core.Handle;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The contract of the state database, for every backend.
abstract class DatabaseContract {
  static final String TABLE = "CREATE TABLE note (id INTEGER PRIMARY KEY, text TEXT)";

  @TempDir Path directory;
  StateDatabaseLocation place;

  @BeforeEach
  void choose() {
    place = newLocation();
  }

  /// Returns an empty location.
  abstract StateDatabaseLocation newLocation();

  static List<String> texts(Handle handle) {
    return handle.select("SELECT text FROM note ORDER BY id").mapTo(String.class).list();
  }

  @Test
  void aComponentIsKnownOnceItHasTables() throws StateDatabaseException {
    assertThat(StateDatabase.exists(place)).isFalse();
    try (var database = StateDatabase.open(place)) {
      assertThat(database.hasComponent("one")).isFalse();
      database.migrate("one", List.of("CREATE TABLE one (a INTEGER)"));
      assertThat(database.hasComponent("one")).isTrue();
      assertThat(database.hasComponent("other")).isFalse();
    }
    assertThat(StateDatabase.exists(place)).isTrue();
    try (var database = StateDatabase.openReadOnly(place)) {
      assertThat(database.hasComponent("one")).isTrue();
    }
  }

  @Test
  void writesSurviveReopening() throws IOException {
    try (var database = StateDatabase.open(place)) {
      database.migrate("notes", List.of(TABLE));
      database.write(handle -> handle.execute("INSERT INTO note VALUES (1, 'kept')"));
    }
    try (var database = StateDatabase.open(place)) {
      assertThat(database.<List<String>>read(DatabaseContract::texts)).containsExactly("kept");
      assertThat(database).hasToString(place.toString());
    }
  }

  @Test
  void aFailedChangeLeavesNothing() throws IOException {
    try (var database = StateDatabase.open(place)) {
      database.migrate("notes", List.of(TABLE));
      assertThatThrownBy(() ->
              database.write(handle -> {
                handle.execute("INSERT INTO note VALUES (1, 'half')");
                throw new IllegalStateException("cut");
              }))
          .hasMessage("cut");
      assertThatThrownBy(
              () -> database.write(handle -> handle.execute("INSERT INTO none VALUES (1)")))
          .hasMessageContaining("none");
      assertThat(database.<List<String>>read(DatabaseContract::texts)).isEmpty();
      int added = database.write(handle -> handle.execute("INSERT INTO note VALUES (1, 'whole')"));
      assertThat(added).isOne();
    }
  }

  @Test
  void eachScriptRunsOnce() throws IOException {
    var second = "ALTER TABLE note ADD COLUMN author TEXT; INSERT INTO note VALUES (7, 'x', 'y')";
    try (var database = StateDatabase.open(place)) {
      database.migrate("notes", List.of(TABLE));
      database.migrate("notes", List.of(TABLE, second));
      database.migrate("notes", List.of(TABLE, second));
      database.migrate("others", List.of("CREATE TABLE other (id INTEGER)"));
      assertThat(database.<List<String>>read(DatabaseContract::texts)).containsExactly("x");
    }
  }

  @Test
  void theStateOfANewerProgramIsRefused() throws IOException {
    try (var database = StateDatabase.open(place)) {
      database.migrate("notes", List.of(TABLE, "DROP TABLE note"));
      assertThatThrownBy(() -> database.migrate("notes", List.of(TABLE)))
          .isInstanceOf(StateDatabaseException.class)
          .hasMessageContaining(
              "has schema version 2 of notes, but this release supports only up to 1");
    }
  }

  @Test
  void secondWriterIsRejectedWithOwnerPid() throws IOException {
    assertThat(StateDatabase.ownerPid(place)).isEmpty();
    try (var _ = StateDatabase.open(place)) {
      assertThatThrownBy(() -> StateDatabase.open(place))
          .isInstanceOf(StateDatabaseException.class)
          .hasMessageContaining(place + " is in use by process " + ProcessHandle.current().pid());
      assertThat(StateDatabase.ownerPid(place)).hasValue(ProcessHandle.current().pid());
    }
    assertThat(StateDatabase.ownerPid(place)).isEmpty();
    StateDatabase.open(place).close();
  }

  /// Without an upfront write lock, SQLite would fail a transaction after a concurrent write, and
  /// PostgreSQL would lose an update.
  @Test
  void sharedWritersAndOwnerAreSerialized() throws Exception {
    try (var inCharge = StateDatabase.open(place);
        var beside = StateDatabase.openShared(place)) {
      inCharge.migrate("notes", List.of(TABLE));
      var writers =
          List.of(inCharge, beside).stream()
              .map(database ->
                  Thread.ofPlatform()
                      .start(() -> {
                        for (var i = 0; i < 20; i++) {
                          database.write(handle ->
                              handle.execute(
                                  "INSERT INTO note VALUES (?, 'x')",
                                  handle
                                      .select("SELECT count(*) FROM note")
                                      .mapTo(Integer.class)
                                      .one()));
                        }
                      }))
              .toList();
      for (var writer : writers) {
        writer.join();
      }
      assertThat(inCharge.<List<String>>read(DatabaseContract::texts)).hasSize(40);
    }
  }

  @Test
  void concurrentReaderCannotWrite() throws IOException {
    try (var writer = StateDatabase.open(place)) {
      writer.migrate("notes", List.of(TABLE));
      writer.write(handle -> handle.execute("INSERT INTO note VALUES (1, 'seen')"));
      try (var reader = StateDatabase.openReadOnly(place)) {
        assertThat(reader.<List<String>>read(DatabaseContract::texts)).containsExactly("seen");
        assertThatThrownBy(() -> reader.write(handle -> handle.execute("DELETE FROM note")))
            .hasMessageFindingMatch("read-?only");
      }
    }
  }

  @Test
  void restoreReplacesExistingState() throws IOException {
    var copy = directory.resolve("copy.db");
    var aside = directory.resolve("aside.db");
    try (var database = StateDatabase.open(place)) {
      database.migrate("notes", List.of(TABLE));
      database.write(handle -> handle.execute("INSERT INTO note VALUES (3, 'then')"));
      database.copyTo(copy);
      database.write(handle -> handle.execute("UPDATE note SET text = 'now'"));
      assertThatThrownBy(() -> StateDatabase.restore(place, copy, aside))
          .isInstanceOf(StateDatabaseException.class)
          .hasMessageContaining("is in use by process");
    }
    assertThat(StateDatabase.restore(place, copy, aside)).isTrue();
    assertThat(copy).doesNotExist();
    try (var database = StateDatabase.open(place);
        var before = StateDatabase.openReadOnly(aside)) {
      assertThat(database.<List<String>>read(DatabaseContract::texts)).containsExactly("then");
      assertThat(before.<List<String>>read(DatabaseContract::texts)).containsExactly("now");
      database.migrate("notes", List.of(TABLE));
      database.write(handle -> handle.execute("INSERT INTO note (text) VALUES ('next')"));
      assertThat(database.<List<String>>read(DatabaseContract::texts))
          .containsExactly("then", "next");
    }
  }
}
