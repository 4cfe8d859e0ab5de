package io.lumeo.thin.volume;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.PoolOptions;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A volume returns the content that its external origin had at its creation, or an error.
class ChangedExternalOriginTest {
  private static final int SIZE = 64 << 10;

  @TempDir private Path directory;
  private PoolFiles files;
  private Path origin;
  private ThinVolumeManager volumes;

  @BeforeEach
  void createPool() throws IOException {
    files = PoolFiles.in(directory);
    origin = directory.resolve("golden.img");
    volumes =
        ThinVolumeManager.create(
            files,
            new ThinVolumeManager.FormatOptions(SIZE, 16 << 20, 4 << 20, PoolOptions.DEFAULT));
    replace(1);
    volumes.createVolume("v", SIZE, Set.of(), null, origin.toString());
    volumes.createSnapshot("s", "v", Set.of());
  }

  @AfterEach
  void closePool() throws IOException {
    volumes.close();
  }

  @Test
  void replacedOriginIsRefusedUntilItsContentIsBack() throws IOException {
    replace(2);
    reopen();
    assertThatThrownBy(() -> volumes.open("s"))
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("%s has changed", origin);

    replace(1);
    assertThat(read("s")).containsOnly(1);
  }

  @Test
  void changeIsReportedWithoutAUseOfTheVolume() throws IOException {
    var volume = volumes.get("v");

    replace(2);
    await().until(() -> volumes.hasOriginChanged(volume));

    replace(1);
    await().until(() -> !volumes.hasOriginChanged(volume));
  }

  @Test
  void overwriteFailsTheReadsOfAnOpenVolumeDespiteItsOldModificationTime() throws IOException {
    try (var device = volumes.open("v")) {
      assertThat(read(device)).containsOnly(1);
      overwrite(2);
      assertThatThrownBy(() -> read(device)).isInstanceOf(IOException.class);
      overwrite(1);
      assertThat(read(device)).containsOnly(1);
    }
  }

  @Test
  void snapshotsOfDifferentContentAtOnePathAreNotCompared() throws IOException {
    assertThat(read("s")).containsOnly(1);
    replace(2);
    volumes.createVolume("w", SIZE, Set.of(), null, origin.toString());
    volumes.createSnapshot("t", "w", Set.of());

    assertThat(read("t")).containsOnly(2);
    assertThatThrownBy(() -> volumes.changes("t", "s", 0, (_, _, _) -> true))
        .hasMessageContaining("different external origins");
  }

  @Test
  void olderPoolGetsFingerprintsAndAPrivateCatalog() throws IOException {
    volumes.close();
    try (var catalog = VolumeCatalog.open(files.catalog())) {
      catalog.put(
          catalog.entries().stream()
              .map(entry -> entry.withVolume(entry.volume().withOriginFingerprint(null)))
              .toList());
    }
    Files.setPosixFilePermissions(files.catalog(), PosixFilePermissions.fromString("rw-r--r--"));
    volumes = ThinVolumeManager.open(files, null, PoolClock.system());
    assertThat(read("v")).containsOnly(1);
    assertThat(Files.getPosixFilePermissions(files.catalog()))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));

    replace(2);
    reopen();
    assertThatThrownBy(() -> volumes.open("s")).isInstanceOf(StorageException.Damaged.class);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void noSequenceOfChangesReturnsOtherContent(long seed) throws IOException {
    var random = new Random(seed);
    var expected = new HashMap<String, Integer>();
    expected.put("v", 1);
    int content = 1;
    for (int step = 0; step < 60; step++) {
      var names = List.copyOf(expected.keySet());
      var name = names.get(random.nextInt(names.size()));
      switch (random.nextInt(6)) {
        case 0 -> {
          content = random.nextInt(3);
          replace(content);
        }
        case 1 -> {
          content = random.nextInt(3);
          overwrite(content);
        }
        case 2 -> Files.setLastModifiedTime(origin, FileTime.fromMillis(step));
        case 3 -> reopen();
        case 4 -> {
          volumes.createSnapshot("s" + step, name, Set.of());
          expected.put("s" + step, expected.get(name));
        }
        default -> {
          volumes.createVolume("v" + step, SIZE, Set.of(), null, origin.toString());
          expected.put("v" + step, content);
        }
      }
      try {
        assertThat(read(name)).containsOnly(expected.get(name));
      } catch (IOException e) {
        assertThat(content).as("%s in step %d", e, step).isNotEqualTo(expected.get(name));
      }
    }
  }

  private void reopen() throws IOException {
    volumes.close();
    volumes = ThinVolumeManager.open(files, null, PoolClock.system());
  }

  private void replace(int value) throws IOException {
    Files.move(Files.write(directory.resolve("new.img"), filled(value)), origin, REPLACE_EXISTING);
  }

  private void overwrite(int value) throws IOException {
    var modified = Files.getLastModifiedTime(origin);
    try (var file = new RandomAccessFile(origin.toFile(), "rw")) {
      file.write(filled(value));
    }
    Files.setLastModifiedTime(origin, modified);
  }

  private static byte[] filled(int value) {
    var bytes = new byte[SIZE];
    Arrays.fill(bytes, (byte) value);
    return bytes;
  }

  private byte[] read(String name) throws IOException {
    try (var device = volumes.open(name)) {
      return read(device);
    }
  }

  private static byte[] read(BlockDevice device) throws IOException {
    try (var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(SIZE);
      device.read(0, buffer);
      return buffer.toArray(ValueLayout.JAVA_BYTE);
    }
  }
}
