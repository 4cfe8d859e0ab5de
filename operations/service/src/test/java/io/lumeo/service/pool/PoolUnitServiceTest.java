package io.lumeo.service.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.host.StorageUnits;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `MachineLifeIT` runs the units under systemd.
class PoolUnitServiceTest {
  private static final Path LAUNCHER = Path.of("/opt/100% lumeo/bin/lumeo");

  @TempDir private Path units;
  @TempDir private Path pool;
  private PoolUnitService service;
  private String failingVerb = "";

  @BeforeEach
  void createPool() throws IOException {
    Files.createFile(pool.resolve("pool.meta"));
    var systemd =
        ScriptedCommandRunner.answering(command ->
            command.arguments().contains(failingVerb)
                ? ScriptedCommandRunner.failure(1, "no bus")
                : ScriptedCommandRunner.success(""));
    service = new PoolUnitService(units, systemd);
  }

  @Test
  void unitRunsAsTheOwnerUntilItIsUninstalled() throws Exception {
    service.install(pool, LAUNCHER, List.of("--rest=0"));
    assertThat(units.resolve(StorageUnits.ofPool(pool)))
        .content()
        .contains("User=" + Files.getOwner(pool).getName())
        .contains("\"/opt/100%% lumeo/bin/lumeo\" \"up\" \"" + pool + "\" \"--rest=0\"\n");

    service.uninstall(pool);
    assertThat(units).isEmptyDirectory();
    assertThatThrownBy(() -> service.uninstall(pool)).isInstanceOf(StorageException.NotFound.class);
  }

  @Test
  void failedStartLeavesNoUnit() {
    failingVerb = "restart";
    assertThatThrownBy(() -> service.install(pool, LAUNCHER, List.of()))
        .hasMessageContaining("journalctl");
    assertThat(units).isEmptyDirectory();
  }

  @Test
  void failedStartRestoresThePreviousUnit() throws Exception {
    service.install(pool, LAUNCHER, List.of("--rest=1"));
    failingVerb = "restart";
    assertThatThrownBy(() -> service.install(pool, LAUNCHER, List.of("--rest=2")))
        .isInstanceOf(StorageException.Unavailable.class);
    assertThat(units.resolve(StorageUnits.ofPool(pool))).content().contains("--rest=1");
  }

  @Test
  void argumentCannotAddSettings() {
    assertThatThrownBy(() -> service.install(pool, LAUNCHER, List.of("\nUser=root")))
        .isInstanceOf(StorageException.InvalidArgument.class);
  }

  @Test
  void directoryWithoutPoolIsRejected() {
    assertThatThrownBy(() -> service.install(units, LAUNCHER, List.of()))
        .isInstanceOf(StorageException.NotFound.class);
  }
}
