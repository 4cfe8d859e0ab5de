package io.lumeo.thin.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.TestMountCleaner;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Cuts the power after each step of a move between two ext4 file systems. A copy of a mounted file
/// system's image lacks what is only in the page cache, as its disk would after a power failure.
class PoolMovePowerCutIT {
  private static final int BLOCK = 64 << 10;

  @TempDir Path directory;
  private List<Path> disks;
  private int cuts;

  @BeforeEach
  void formatDisks() throws IOException {
    disks =
        List.of(
            Files.createDirectory(directory.resolve("old")).toRealPath(),
            Files.createDirectory(directory.resolve("new")).toRealPath());
    for (var disk : disks) {
      ExternalTool.named("mkfs.ext4").run("-q", disk + ".live", "32M").expectSuccess();
    }
  }

  @Test
  void exactlyOnePoolOpensAndHasEveryFlushedWrite() throws IOException {
    try (var _ = mount("live")) {
      moveWithPowerCuts();
    }

    var homes = new ArrayList<Path>();
    for (int cut = 1; cut <= cuts; cut++) {
      try (var _ = mount(String.valueOf(cut))) {
        for (var disk : disks) {
          if (hasPoolWithWrites(disk, cut)) {
            homes.add(disk);
          }
        }
      }
      assertThat(homes).as("one pool for each of %d cuts", cut).hasSize(cut);
    }
    assertThat(homes).startsWith(disks.getFirst()).endsWith(disks.getLast());
  }

  private void moveWithPowerCuts() throws IOException {
    var format = new ThinVolumeManager.FormatOptions(BLOCK, 8 << 20, 2 << 20, PoolOptions.DEFAULT);
    try (var pool = ThinVolumeManager.create(PoolFiles.in(disks.getFirst()), format)) {
      pool.createVolume("v", 4 << 20, Set.of(), null, null);
      try (var device = pool.open("v")) {
        var hooks =
            new PoolMove.Hooks() {
              @Override
              public void afterStep() {
                // A client's flush would also sync the directories, so it follows the cut.
                cutPower();
                writeNextBlock(device);
              }
            };
        try (var move =
            new PoolMove(pool, new PoolMoveRecord("1", disks.getFirst(), disks.getLast()), hooks)) {
          move.copy(PoolProgressMonitor.NONE);
          move.commit();
        }
        hooks.afterStep();
        cutPower();
      }
    }
  }

  private void cutPower() {
    cuts++;
    disks.forEach(disk ->
        ExternalTool.named("cp")
            .run("--sparse=always", disk + ".live", disk + "." + cuts)
            .expectSuccess());
  }

  private void writeNextBlock(BlockDevice device) {
    try {
      device.write((long) cuts * BLOCK, MemorySegment.ofArray(new byte[BLOCK]).fill((byte) cuts));
      device.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean hasPoolWithWrites(Path disk, int cut) throws IOException {
    try (var pool = ThinVolumeManager.open(PoolFiles.in(disk), null);
        var device = pool.open("v")) {
      var data = new byte[BLOCK];
      for (int block = 1; block < cut; block++) {
        device.read((long) block * BLOCK, MemorySegment.ofArray(data));
        assertThat(data).as("block %d after cut %d", block, cut).containsOnly(block);
      }
    } catch (StorageException.NotFound _) {
      return false;
    }
    assertThat(ThinVolumeManager.check(PoolFiles.in(disk), PoolProgressMonitor.NONE).problems())
        .isEmpty();
    return true;
  }

  private Closeable mount(String image) {
    disks.forEach(disk ->
        ExternalTool.named("mount")
            .run("-o", "loop,commit=600,noauto_da_alloc", disk + "." + image, disk)
            .expectSuccess());
    return () -> disks.forEach(TestMountCleaner::unmount);
  }
}
