package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.common.DurableFiles;
import io.lumeo.service.client.PoolLocationRecord;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A start tells a pool whose disk is not mounted from one that was deleted. Needs root.
class UnmountedPoolDiskIT {
  @TempDir private Path directory;
  private Path mountPoint;
  private ProcessEnvironment environment;

  @BeforeEach
  void mountDisk() throws IOException {
    mountPoint = Files.createDirectory(directory.resolve("mnt"));
    Files.createDirectory(directory.resolve("disk"));
    var variables = Map.of("HOME", directory.toString());
    Function<String, Optional<String>> lookup = name -> Optional.ofNullable(variables.get(name));
    environment =
        RecordCopy.of(ProcessEnvironment.real())
            .set(ProcessEnvironment::environment)
            .to(lookup)
            .build();
    mount();
  }

  @AfterEach
  void unmount() {
    var _ = ExternalTool.named("umount").run(mountPoint);
  }

  @ParameterizedTest
  @ValueSource(strings = {"mnt", "mnt/a/pool"})
  void noPoolIsCreatedUntilTheDiskIsBack(String name) throws IOException {
    var record = serve(directory.resolve(name));
    unmount();

    var outcome = LumeoInProcess.run("up DIR/" + name, directory, environment);
    assertThat(outcome.output()).contains("no longer mounted at " + mountPoint);
    assertThat(outcome.exitCode()).isEqualTo(3);
    assertThat(mountPoint).isEmptyDirectory();

    mount();
    assertThat(record.check()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "pool create --dir lumeo-data",
        "pool create --meta lumeo-data/pool.meta --data lumeo-data/pool.data",
        "snapshot copy ../other:v ./lumeo-data",
        "pool move lumeo-data --dir ../other",
        "volume show v",
        "volume show v --dir lumeo-data",
        "policy list --dir lumeo-data"
      })
  void noOtherCommandCreatesOrSuggestsAPoolThere(String command) throws IOException {
    serve(mountPoint.resolve("lumeo-data"));
    unmount();
    LumeoInProcess.run("pool create --dir DIR/other --data-size 64M", directory);
    LumeoInProcess.run("volume create DIR/other:v 1M", directory);

    var result =
        ExternalTool.named("env")
            .run(
                Stream.of(
                        List.of(
                            "--chdir=" + mountPoint, "-u", "XDG_STATE_HOME", "HOME=" + directory),
                        List.of(Launcher.path()),
                        List.of(command.split(" ", -1)))
                    .flatMap(List::stream)
                    .toArray());

    assertThat(result.expectExit(3).stderr()).contains("no longer mounted at " + mountPoint);
    assertThat(mountPoint).isEmptyDirectory();
  }

  @Test
  void anotherDiskOrALinkToNowhereIsNoDeletedPool() throws IOException {
    Files.createDirectory(mountPoint.resolve("pool"));
    var record =
        serve(Files.createSymbolicLink(directory.resolve("link"), mountPoint.resolve("pool")));
    unmount();
    assertThatThrownBy(record::check).isInstanceOf(StorageException.NotFound.class);

    mount();
    var direct = serve(mountPoint.resolve("other"));
    unmount();
    ExternalTool.named("mount").run("-t", "tmpfs", "none", mountPoint).expectSuccess();
    assertThatThrownBy(direct::check).isInstanceOf(StorageException.NotFound.class);
  }

  @Test
  void poolBeneathTheMountPointIsNotServedInstead() throws IOException {
    var pool = mountPoint.resolve("pool");
    var record = serve(pool);
    unmount();
    createFiles(pool);

    assertThatThrownBy(record::check).hasMessageContaining("no longer mounted");
    DurableFiles.deleteRecursively(directory.resolve(".local"));
    assertThat(record.check()).isEmpty();
  }

  @Test
  void deletedPoolIsCreatedAgainWithAWarning() throws IOException {
    var record = serve(mountPoint.resolve("a/pool"));
    DurableFiles.deleteRecursively(mountPoint.resolve("a"));

    assertThat(record.check().orElseThrow()).contains("deleted or moved");
  }

  private void mount() {
    ExternalTool.named("mount")
        .run("--bind", directory.resolve("disk"), mountPoint)
        .expectSuccess();
  }

  private PoolLocationRecord serve(Path pool) throws IOException {
    var record = new PoolLocationRecord(PoolFiles.in(pool), environment.environment());
    assertThat(record.check()).isEmpty();
    createFiles(pool);
    record.store();
    return record;
  }

  private static void createFiles(Path pool) throws IOException {
    var files = PoolFiles.in(Files.createDirectories(pool));
    Files.createFile(files.metadata());
    Files.createFile(files.data());
  }
}
