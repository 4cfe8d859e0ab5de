package io.lumeo.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.state.StateLocation.SqliteFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SqliteTest extends DatabaseContract {
  private Path file;

  @Override
  StateLocation newPlace() {
    file = directory.resolve("state.db");
    return new SqliteFile(file);
  }

  @Test
  void onlyItsOwnerCanReadTheFile() throws IOException {
    Database.open(file).close();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }

  /// A command asks whether an agent runs, at the very moment that one starts.
  @Test
  void whoAsksForTheWriterStandsInNobodysWay() throws Exception {
    Database.open(file).close();
    assertThat(Database.writerOf(new SqliteFile(directory.resolve("none.db")))).isEmpty();
    var onlooker = Onlooker.start(file);
    try {
      assertThat(onlooker.getInputStream().read()).isEqualTo('.');
      for (var i = 0; i < 60; i++) {
        Database.open(file).close();
        assertThat(Database.writerOf(place)).as("one that looks is no writer").isEmpty();
      }
    } finally {
      onlooker.getOutputStream().write('.');
      onlooker.getOutputStream().close();
      assertThat(onlooker.waitFor(1, TimeUnit.MINUTES)).isTrue();
    }
    assertThat(onlooker.exitValue()).isZero();
    try (var _ = Database.open(file)) {
      assertThat(Database.writerOf(place)).hasValue(ProcessHandle.current().pid());
    }
  }

  @Test
  void whatIsNotAStateFileIsNamed() throws IOException {
    Files.writeString(
        file, "this is not a database, and long enough to be seen as none".repeat(40));
    assertThatThrownBy(() -> Database.open(file))
        .isInstanceOf(StateException.class)
        .hasMessageContaining("cannot read state database");
    assertThatThrownBy(() -> Database.openBeside(new SqliteFile(directory.resolve("none.db"))))
        .isInstanceOf(StateException.class)
        .hasMessageContaining("does not exist; run the agent once");
    assertThatThrownBy(() -> Database.open(directory.resolve("missing/state.db")))
        .isInstanceOf(StateException.class)
        .hasMessageContaining("cannot lock");
  }
}
