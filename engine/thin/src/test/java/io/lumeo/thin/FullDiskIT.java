package io.lumeo.thin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.HolderRequest;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.TestMountCleaner;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests a pool on a full file system: allocations fail cleanly, and everything resumes once space
/// is freed. The file system is a tmpfs of 1 MiB, which only root can mount.
class FullDiskIT {
  private static final long BLOCK = 64 << 10;
  private static final long MIB = 1 << 20;

  @TempDir private Path directory;
  private PoolFiles files;

  @BeforeEach
  void mount() {
    ExternalTool.named("mount")
        .run("-t", "tmpfs", "-o", "size=1m", "lumeo-test", directory)
        .expectSuccess();
    files = PoolFiles.in(directory);
  }

  @AfterEach
  void unmount() {
    TestMountCleaner.unmount(directory);
  }

  private static ThinVolumeManager.FormatOptions format(long metadataBytes) {
    return new ThinVolumeManager.FormatOptions(
        BLOCK, 64 * MIB, metadataBytes, PoolOptions.DEFAULT.withErrorIfNoSpace(true));
  }

  @Test
  void poolThatDoesNotFitIsNotCreated() {
    assertThatThrownBy(() -> ThinVolumeManager.create(files, format(2 * MIB)))
        .isInstanceOf(StorageException.OutOfSpace.class);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void fullDiskFailsAllocationsWithoutDamage() throws IOException {
    var ballast = directory.resolve("ballast");
    try (var volumes = ThinVolumeManager.create(files, format(64 * 4096))) {
      volumes.createVolume("v", 32 * MIB, Set.of(), null, null);
      Files.write(ballast, new byte[(int) (4 * BLOCK)]);
      try (var device = volumes.open("v")) {
        long mapped = fill(device);
        assertThat(mapped).isGreaterThan(2);
        device.flush();
        assertThat(volumes.details().get("v").mappedBlocks()).isEqualTo(mapped);
        fillBut(0, directory.resolve("rest"));
        long made = fillCatalog(volumes);
        assertThat(volumes.status().mode()).isEqualTo(PoolMode.OUT_OF_DATA_SPACE);
        assertThat(volumes.list()).hasSize((int) made + 1);

        Files.delete(ballast);
        device.write(mapped * BLOCK, MemorySegment.ofArray(new byte[(int) BLOCK]));
        volumes.createVolume("fits", MIB, Set.of(), null, null);
      }
    }
    assertThat(ThinVolumeManager.check(files, PoolProgressMonitor.NONE).problems()).isEmpty();
    try (var volumes = ThinVolumeManager.open(files, null)) {
      assertThat(volumes.get("fits").sizeBytes()).isEqualTo(MIB);
      for (var volume : volumes.list()) {
        volumes.delete(volume.name(), PoolProgressMonitor.NONE);
      }
    }
  }

  @Test
  void aWriterIsStoredOnAFullDiskOrRefused() throws IOException {
    var ballast = directory.resolve("ballast");
    var holders =
        VolumeHolders.NONE.attach("v", new VolumeHolder.KubernetesNode("1".repeat(5000), "one"));
    try (var volumes = ThinVolumeManager.create(files, format(64 * 4096))) {
      var id = volumes.createVolume("v", 32 * MIB, Set.of(), null, null).id();
      volumes.createSnapshot("s", "v", Set.of());
      Files.write(ballast, new byte[(int) Files.getFileStore(directory).getUsableSpace()]);

      fillCatalog(volumes);
      assertThat(volumes.holders().replace(id, VolumeHolders.NONE, holders, false)).isTrue();

      useUpReserve(volumes, "s");
      var other = volumes.get("s").id();
      assertThatThrownBy(() -> volumes.holders().replace(other, VolumeHolders.NONE, holders, false))
          .isInstanceOf(StorageException.OutOfSpace.class);
      var reader =
          new VolumeHolder.RemoteAttachment(
              "r", VolumeHolder.Access.READER, "", "", "", null, "", HolderRequest.NONE);
      assertThat(
              volumes
                  .holders()
                  .replace(
                      other, VolumeHolders.NONE, VolumeHolders.NONE.attach("s", reader), false))
          .isTrue();
    }
    try (var volumes = ThinVolumeManager.open(files, null)) {
      assertThatThrownBy(() -> volumes.rollback("v", "s")).hasMessageContaining("node@one");
      assertThatThrownBy(() -> volumes.resize("v", MIB)).hasMessageContaining("node@one");
      assertThatThrownBy(() -> volumes.rename("v", "w")).hasMessageContaining("node@one");
      assertThatThrownBy(() -> volumes.message("delete 0")).hasMessageContaining("node@one");
    }
  }

  @Test
  void unrecordedShrinkRestoresTheSizeOfOpenHandles() throws IOException {
    try (var volumes = ThinVolumeManager.create(files, format(64 * 4096))) {
      volumes.createVolume("data", 32 * MIB, Set.of(), null, null);
      var name = "v".repeat(127);
      volumes.createVolume(name, MIB, Set.of(), null, null);
      try (var filler = volumes.open("data");
          var device = volumes.open(name)) {
        fill(filler);
        useUpReserve(volumes, name);

        assertThatThrownBy(() -> volumes.resize(name, BLOCK))
            .isInstanceOf(StorageException.OutOfSpace.class)
            .hasMessageContaining("pool.catalog");

        assertThat(volumes.get(name).sizeBytes()).isEqualTo(MIB);
        assertThat(device.sizeBytes()).isEqualTo(MIB);
      }
    }
  }

  /// A file created by truncate(1) is sparse.
  @Test
  void sparseMetadataIsPreallocated() throws IOException {
    try (var file = new RandomAccessFile(files.metadata().toFile(), "rw")) {
      file.setLength(64 * 4096);
    }
    try (var volumes = ThinVolumeManager.create(files, format(0))) {
      volumes.createVolume("v", 32 * MIB, Set.of(), null, null);
      try (var device = volumes.open("v")) {
        fill(device);
        volumes.setOptions(PoolOptions.DEFAULT); // a trial write may briefly hold the free block
        for (int round = 0; round < 20; round++) {
          device.discard(0, BLOCK);
          device.flush();
          device.write(0, MemorySegment.ofArray(new byte[(int) BLOCK]).fill((byte) round));
          device.flush();
        }
      }
      assertThat(volumes.needsCheck()).isFalse();
    }
  }

  /// The first attempt extended the file but could not allocate it.
  @Test
  void failedMetadataExtensionFailsAgainOnRetry() throws IOException {
    try (var volumes = ThinVolumeManager.create(files, format(64 * 4096))) {
      for (int tries = 0; tries < 2; tries++) {
        assertThatThrownBy(() -> volumes.extendMetadata(2 * MIB))
            .isInstanceOf(StorageException.OutOfSpace.class);
        assertThat(volumes.status().metadataTotalBlocks()).isEqualTo(64);
      }
    }
  }

  /// The rollback was committed but not recorded. The next open would infer it from the snapshot
  /// time, unless a later snapshot overwrites that.
  @ParameterizedTest
  @ValueSource(strings = {"a snapshot", "a snapshot by message", "a rollback to it", "a tag"})
  void unrecordedRollbackSurvivesLaterSnapshots(String next) throws IOException {
    var ballast = directory.resolve("ballast");
    long sizeBytes;
    try (var volumes = ThinVolumeManager.create(files, format(64 * 4096))) {
      volumes.createVolume("v", MIB, Set.of(), null, null);
      volumes.createSnapshot("small", "v", Set.of());
      volumes.createClone("clone", "v", Set.of());
      volumes.resize("v", 2 * MIB);
      volumes.createSnapshot("large", "v", Set.of());
      sizeBytes = rollBackUntilUnrecorded(volumes, ballast);
      assertThat(volumes.get("v").sizeBytes()).isEqualTo(sizeBytes);
      Files.delete(ballast);
      switch (next) {
        case "a snapshot" -> volumes.createSnapshot("later", "v", Set.of());
        case "a snapshot by message" -> volumes.message("create_snap 99 " + volumes.get("v").id());
        case "a rollback to it" -> volumes.rollback("clone", "v");
        default -> volumes.setTags("v", Set.of("tag"));
      }
    }
    try (var volumes = ThinVolumeManager.open(files, null)) {
      assertThat(volumes.get("v").sizeBytes()).isEqualTo(sizeBytes);
    }
  }

  /// Rolls back and forth on a nearly full disk until a rollback's completion is not recorded.
  /// Returns the resulting size.
  private static long rollBackUntilUnrecorded(ThinVolumeManager volumes, Path ballast)
      throws IOException {
    for (int pages = 1; pages < 100; pages++) {
      fillBut(pages, ballast);
      for (int i = 0; i < 200; i++) {
        var snapshot = i % 2 == 0 ? "small" : "large";
        long tick = volumes.status().snapshotTime();
        try {
          volumes.rollback("v", snapshot);
        } catch (StorageException.OutOfSpace full) {
          if (volumes.status().snapshotTime() > tick) {
            return volumes.get(snapshot).sizeBytes();
          }
          break;
        }
      }
    }
    throw new AssertionError("each rollback was recorded, or not done");
  }

  private static void fillBut(int pages, Path ballast) throws IOException {
    Files.deleteIfExists(ballast);
    long free = ballast.getParent().toFile().getUsableSpace();
    Files.write(ballast, new byte[(int) (free - pages * 4096L)]);
  }

  /// Returns how many blocks were written before there was no space.
  private static long fill(ThinDevice device) {
    for (long block = 0; ; block++) {
      long offset = block * BLOCK;
      try {
        device.write(offset, MemorySegment.ofArray(new byte[(int) BLOCK]).fill((byte) 1));
      } catch (StorageException.OutOfSpace full) {
        return block;
      } catch (IOException other) {
        throw new AssertionError("a full disk must be told as one", other);
      }
    }
  }

  /// Returns how many volumes were created before the catalog ran out of space.
  private static int fillCatalog(ThinVolumeManager volumes) throws IOException {
    for (int made = 0; ; made++) {
      try {
        volumes.createVolume("%03d".formatted(made) + "n".repeat(120), MIB, Set.of(), null, null);
      } catch (StorageException.OutOfSpace full) {
        assertThat(full).hasMessageContaining("pool.catalog").hasMessageContaining("full");
        return made;
      }
    }
  }

  private void useUpReserve(ThinVolumeManager volumes, String name) throws IOException {
    var rest = directory.resolve("rest");
    fillBut(0, rest);
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 1000; i++) {
                volumes.setTags(name, Set.of("t" + i));
              }
            })
        .isInstanceOf(StorageException.OutOfSpace.class);
    fillBut(0, rest);
  }
}
