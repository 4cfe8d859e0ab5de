package io.lumeo.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.state.StateDatabaseLocation.SqliteFile;
import io.lumeo.testing.rig.PosixLocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

class SqliteEngineTest extends DatabaseContract {
  private Path file;

  @Override
  StateDatabaseLocation newLocation() {
    file = directory.resolve("state.db");
    return new SqliteFile(file);
  }

  @Test
  void onlyItsOwnerCanReadTheFile() throws IOException {
    StateDatabase.open(file).close();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }

  /// A command asks whether an agent runs, at the very moment that one starts.
  @Test
  void ownerProbeDoesNotBlockWriter() throws Exception {
    StateDatabase.open(file).close();
    assertThat(StateDatabase.ownerPid(new SqliteFile(directory.resolve("none.db")))).isEmpty();
    var onlooker = OwnerProbeProcess.start(file);
    try {
      assertThat(onlooker.getInputStream().read()).isEqualTo('.');
      for (var i = 0; i < 60; i++) {
        StateDatabase.open(file).close();
        assertThat(StateDatabase.ownerPid(place)).as("one that looks is no writer").isEmpty();
      }
    } finally {
      onlooker.getOutputStream().write('.');
      onlooker.getOutputStream().close();
      assertThat(onlooker.waitFor(1, TimeUnit.MINUTES)).isTrue();
    }
    assertThat(onlooker.exitValue()).isZero();
    try (var _ = StateDatabase.open(file)) {
      assertThat(StateDatabase.ownerPid(place)).hasValue(ProcessHandle.current().pid());
    }
  }

  @Test
  void theOwnerKeepsItsLockWhenItLooksForAnOwner() throws IOException {
    try (var _ = StateDatabase.open(file)) {
      assertThat(StateDatabase.ownerPid(place)).isPresent();
      assertThatThrownBy(() -> StateDatabase.open(file)).hasMessageContaining("is in use");

      assertThat(PosixLocks.areHeldOn(Path.of(file + ".lock"))).isTrue();
    }
    assertThat(PosixLocks.areHeldOn(Path.of(file + ".lock"))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "SQLITE_BUSY, try again",
    "SQLITE_FULL, has free space",
    "SQLITE_IOERR_WRITE, has free space",
    "SQLITE_READONLY_ROLLBACK, is writable",
    "SQLITE_CORRUPT, restore it",
    "SQLITE_IOERR_READ, restore it"
  })
  void onlyADamagedFileIsToBeReplaced(SQLiteErrorCode code, String advice) throws IOException {
    var engine = SqliteEngine.owned(file);
    engine.close();

    assertThat(engine.errorMessage(new SQLiteException("failed", code))).contains(advice);
  }

  @Test
  void reportsInvalidStateFile() throws IOException {
    Files.writeString(
        file, "this is not a database, and long enough to be seen as none".repeat(40));
    assertThatThrownBy(() -> StateDatabase.open(file))
        .isInstanceOf(StateDatabaseException.class)
        .hasMessageContaining("cannot read state database");
    assertThatThrownBy(() -> StateDatabase.openShared(new SqliteFile(directory.resolve("none.db"))))
        .isInstanceOf(StateDatabaseException.class)
        .hasMessageContaining("does not exist; run the agent once");
    assertThatThrownBy(() -> StateDatabase.open(directory.resolve("missing/state.db")))
        .isInstanceOf(StateDatabaseException.class)
        .hasMessageContaining("cannot lock");
  }
}
