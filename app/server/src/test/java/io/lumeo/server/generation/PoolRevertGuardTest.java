package io.lumeo.server.generation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.HolderLifetime;
import io.lumeo.block.holder.HolderRequest;
import io.lumeo.block.holder.TcpEndpoints;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.common.DurableFiles;
import io.lumeo.nbd.ExportBindings;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A client that outlives its server gets all its writes, or no pool.
class PoolRevertGuardTest {
  private static final VolumeHolder REMOTE_GUEST =
      new VolumeHolder.RemoteGuest(
          "id",
          VolumeHolder.Access.WRITER,
          "web",
          "192.0.2.7",
          "",
          new TcpEndpoints("192.0.2.1", 10809, 40000),
          HolderRequest.NONE);

  @TempDir private Path directory;
  private Path pool;
  private Path memory;
  private Path state;
  private ThinVolumeManager volumes;
  private PoolRevertGuard guard;

  @BeforeEach
  void createPool() throws IOException {
    pool = Files.createDirectory(directory.resolve("pool"));
    memory = Files.createDirectory(directory.resolve("memory"));
    state = directory.resolve("state");
    var format =
        new ThinVolumeManager.FormatOptions(64 << 10, 1 << 20, 1 << 20, PoolOptions.DEFAULT);
    try (var created = ThinVolumeManager.create(PoolFiles.in(pool), format)) {
      created.createVolume("v", 1 << 20, Set.of(), null, null);
    }
    start();
  }

  @AfterEach
  void kill() throws IOException {
    volumes.close();
  }

  @Slow
  @SeededTest(seeds = 8)
  void onlyAPoolWithTheLastWriteIsServed(Random random) throws IOException {
    hold(REMOTE_GUEST);
    int written = 0;
    write(written);
    copy("0");
    int copies = 1;
    for (int step = 0; step < 30; step++) {
      switch (random.nextInt(5)) {
        case 0, 1 -> write(++written);
        case 2 -> guard.recordChanges();
        case 3 -> copy(String.valueOf(copies++));
        default -> {
          end(random.nextBoolean());
          if (random.nextBoolean()) {
            var original = Files.move(pool, directory.resolve("original"));
            copyFiles(directory.resolve(String.valueOf(random.nextInt(copies))), pool);
            if (tryStart()) {
              assertThat(read()).isEqualTo(written);
              DurableFiles.deleteRecursively(original);
              continue;
            }
            DurableFiles.deleteRecursively(pool);
            Files.move(original, pool);
          }
          start();
          assertThat(read()).isEqualTo(written);
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void copyOverTheFilesOfARunningPoolIsRefusedUntilItsRecordsAreDeleted(boolean isKilled)
      throws IOException {
    hold(REMOTE_GUEST);
    write(1);
    var copy = copy("copy");
    write(2);
    end(isKilled);
    copyFiles(copy, pool);

    assertThatThrownBy(this::start)
        .isInstanceOf(StorageException.Refused.class)
        .hasMessageContainingAll("web@192.0.2.7", "delete " + memory, " and " + state);

    DurableFiles.deleteRecursively(state);
    assertThat(tryStart()).as("the state was reverted too").isFalse();
    reboot();
    start();
  }

  /// A reverted snapshot of a file system has the same inodes and times.
  @Test
  void afterARebootOnlyTheGenerationCounts() throws IOException {
    hold(REMOTE_GUEST);
    var older = copy("older");
    write(1);
    guard.recordChanges();
    var last = copy("last");
    kill();
    reboot();

    copyFiles(older, pool);
    assertThat(tryStart()).isFalse();
    copyFiles(last, pool);
    start();
  }

  @Test
  void stoppedPoolMayMoveToAnotherDiskAndBeServedElsewhere() throws IOException {
    hold(REMOTE_GUEST);
    write(1);
    end(false);
    var home = pool;
    pool = copy("elsewhere");
    start();
    write(2);
    end(false);
    DurableFiles.deleteRecursively(home);
    copyFiles(pool, home);
    pool = home;

    start();
  }

  @Test
  void olderCopyStaysBehindHoweverLongItIsServedElsewhere() throws IOException {
    hold(REMOTE_GUEST);
    var home = pool;
    var copy = copy("copy");
    write(1);
    end(false);
    pool = copy;
    start();
    for (int value = 2; value < 9; value++) {
      write(value);
      guard.recordChanges();
    }
    end(false);
    copyFiles(copy, home);
    pool = home;

    assertThat(tryStart()).isFalse();
  }

  @Test
  void olderCopyIsServedOnceItsLocalClientsAreGone() throws IOException {
    var copy = copy("copy");
    var record = Files.createFile(directory.resolve("attachment"));
    hold(
        new VolumeHolder.LocalAttachment(
            "id",
            VolumeHolder.Access.WRITER,
            "h",
            "m",
            "",
            HolderLifetime.ofPath(record),
            HolderRequest.NONE));
    var process = HolderLifetime.ofProcess(ProcessHandle.current().pid());
    var binding = new ExportBindings(memory).bind(process, "socket", "v", volumes.uuid() + "/v");
    write(1);
    end(false);
    copyFiles(copy, pool);

    assertThatThrownBy(this::start).hasMessageContaining("local@h");
    Files.delete(record);
    assertThatThrownBy(this::start).hasMessageContaining("process " + process.pid());
    binding.end(true);
    start();
    end(false);
    assertThat(memory).isEmptyDirectory();
    assertThat(state).isEmptyDirectory();
  }

  @Test
  void anotherPoolAtThePathAndUnusableRecordsDoNotPreventAStart() throws IOException {
    hold(REMOTE_GUEST);
    kill();
    try (var records = Files.list(state)) {
      Files.writeString(records.findFirst().orElseThrow(), "{");
    }
    start();
    kill();
    DurableFiles.deleteRecursively(pool);
    state = Files.createFile(directory.resolve("no directory"));
    var format =
        new ThinVolumeManager.FormatOptions(64 << 10, 1 << 20, 1 << 20, PoolOptions.DEFAULT);
    ThinVolumeManager.create(PoolFiles.in(Files.createDirectory(pool)), format).close();

    start();
  }

  @Test
  void aStartDeletesTheRecordsOfOtherPoolsOnlyIfNoClientCanBeLeft() throws IOException {
    kill();
    reboot();
    pool = copy("held");
    start();
    hold(REMOTE_GUEST);
    kill();
    reboot();
    var held = ServedGenerationStore.of(state, volumes.uuid(), PoolFiles.in(pool)).files();
    pool = copy("third");

    start();

    var own = ServedGenerationStore.of(state, volumes.uuid(), PoolFiles.in(pool)).files();
    try (var records = Files.list(state)) {
      assertThat(records).containsExactlyInAnyOrder(held.getFirst(), own.getFirst());
    }
  }

  /// A full ZFS can advance the change time of a file, and then refuse the write.
  @Test
  void aFailedWriteOfTheGenerationDoesNotMakeThePoolACopy() throws IOException {
    hold(REMOTE_GUEST);
    var file = PoolFiles.in(pool).generations();
    var elsewhere = Files.move(file, directory.resolve("generations"));
    Files.createSymbolicLink(file, elsewhere); // which the pool does not write through
    write(1);
    end(false);
    var recorded =
        ServedGenerationStore.read(
            ServedGenerationStore.of(state, volumes.uuid(), PoolFiles.in(pool)).files().getFirst());

    assertThat(recorded.generation().isFinal()).isFalse();
    assertThat(recorded.files()).isEqualTo(ServedGeneration.FileIdentity.of(PoolFiles.in(pool)));
  }

  private void start() throws IOException {
    volumes = ThinVolumeManager.open(PoolFiles.in(pool), null);
    try {
      guard =
          PoolRevertGuard.open(
              volumes, new PoolRevertGuard.RecordDirectories(memory, Optional.of(state)));
    } catch (StorageException.Refused e) {
      volumes.close();
      throw e;
    }
  }

  private boolean tryStart() throws IOException {
    try {
      start();
      return true;
    } catch (StorageException.Refused _) {
      return false;
    }
  }

  private void end(boolean isKilled) throws IOException {
    if (!isKilled) {
      guard.close();
    }
    kill();
  }

  private void reboot() throws IOException {
    DurableFiles.deleteRecursively(memory);
    Files.createDirectory(memory);
    for (var file : ServedGenerationStore.of(state, volumes.uuid(), PoolFiles.in(pool)).files()) {
      Files.writeString(file, Files.readString(file).replaceFirst("(\"boot\": ?\")", "$1earlier"));
    }
  }

  private void hold(VolumeHolder holder) throws IOException {
    var holders = new VolumeHolders(1, List.of(holder));
    assertThat(volumes.holders().replace(volumes.get("v").id(), VolumeHolders.NONE, holders, true))
        .isTrue();
    guard.recordChanges();
  }

  /// After the first one, these change no metadata.
  private void write(int value) throws IOException {
    try (var device = volumes.open("v")) {
      device.writeThrough(0, MemorySegment.ofArray(new byte[4096]).fill((byte) value));
    }
  }

  private int read() throws IOException {
    try (var device = volumes.open("v")) {
      var bytes = new byte[4096];
      device.read(0, MemorySegment.ofArray(bytes));
      return bytes[0];
    }
  }

  private Path copy(String name) throws IOException {
    var copy = directory.resolve(name);
    copyFiles(pool, copy);
    return copy;
  }

  /// Keeps the inodes of files that exist. It waits for the file system's clock to tick, as it does
  /// while a real server exits.
  private void copyFiles(Path from, Path to) throws IOException {
    var before = tick();
    while (tick().equals(before)) {
      Thread.onSpinWait();
    }
    Files.createDirectories(to);
    try (var files = Files.list(from)) {
      for (var file : files.toList()) {
        Files.write(to.resolve(file.getFileName()), Files.readAllBytes(file));
      }
    }
  }

  private FileTime tick() throws IOException {
    return Files.getLastModifiedTime(Files.writeString(directory.resolve("clock"), "tick"));
  }
}
