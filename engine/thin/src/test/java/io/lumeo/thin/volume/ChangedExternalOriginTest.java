package io.lumeo.thin.volume;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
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
import java.util.Objects;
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
  void rotBeneathAFileFailsOnlyItsRangeAndIsReportedUntilTheFileIsReplaced() throws IOException {
    rotLastByte();

    try (var device = volumes.open("s");
        var arena = Arena.ofConfined()) {
      assertThatThrownBy(() -> read(device)).isInstanceOf(IOException.class);
      var start = arena.allocate(4096);
      device.read(0, start);
      assertThat(start.toArray(ValueLayout.JAVA_BYTE)).containsOnly(1);
    }
    var volume = volumes.get("v");
    await().until(() -> volumes.hasOriginChanged(volume));

    replace(1);
    await().until(() -> !volumes.hasOriginChanged(volume));
    assertThat(read("s")).containsOnly(1);
  }

  @Test
  void lostOrDamagedChecksumsAreComputedAgainOnlyFromTheOriginalContent() throws IOException {
    var stored = checksumFiles().getFirst();
    var content = Files.readAllBytes(stored);
    var damaged = content.clone();
    damaged[0] ^= 1;
    Files.write(stored, damaged);
    reopen();
    assertThat(read("s")).containsOnly(1);
    assertThat(stored).hasBinaryContent(content);

    Files.delete(stored);
    rotLastByte();
    assertThatThrownBy(() -> read("s")).isInstanceOf(StorageException.Damaged.class);
  }

  @Test
  void checksumsAreDeletedWithTheLastVolumeThatNeedsThem() throws IOException {
    volumes.delete("s", PoolProgressMonitor.NONE);
    assertThat(checksumFiles()).hasSize(1);
    volumes.delete("v", PoolProgressMonitor.NONE);
    assertThat(checksumFiles()).isEmpty();
  }

  @Test
  void holesOfASparseOriginPassTheirChecksums() throws IOException {
    int size = (3 << 20) + 512;
    var sparse = directory.resolve("sparse.img");
    try (var file = new RandomAccessFile(sparse.toFile(), "rw")) {
      file.setLength(size);
    }
    volumes.createVolume("w", size, Set.of(), null, sparse.toString());
    try (var device = volumes.open("w");
        var arena = Arena.ofConfined()) {
      var all = arena.allocate(size).fill((byte) 1);
      device.read(0, all);
      assertThat(all.mismatch(arena.allocate(size))).isEqualTo(-1);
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

  /// Rot leaves the change stamp as it is, so the catalog is given the one after the write.
  private void rotLastByte() throws IOException {
    volumes.close();
    try (var file = new RandomAccessFile(origin.toFile(), "rw")) {
      file.seek(SIZE - 1);
      file.write(3);
    }
    try (var file = FileDevice.open(origin, FileDevice.AccessMode.READ_ONLY);
        var catalog = VolumeCatalog.open(files.catalog())) {
      await().until(() -> file.changeStamp(PoolClock.system().now()).isPresent());
      var stamp = file.changeStamp(PoolClock.system().now()).orElseThrow();
      for (var entry : List.copyOf(catalog.entries())) {
        var digest = Objects.requireNonNull(entry.volume().originDigest());
        var rotten = entry.volume().withOriginFingerprint(new OriginFingerprint(digest, stamp));
        catalog.put(List.of(entry.withVolume(rotten)));
      }
    }
    volumes = ThinVolumeManager.open(files, null, PoolClock.system());
  }

  private List<Path> checksumFiles() throws IOException {
    try (var all = Files.list(directory)) {
      return all.filter(it -> it.toString().contains("pool.catalog.origin-")).toList();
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
