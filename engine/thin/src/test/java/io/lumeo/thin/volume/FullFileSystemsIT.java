package io.lumeo.thin.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.holder.HolderRequest;
import io.lumeo.block.holder.TcpEndpoints;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.TestMountCleaner;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Reserved space and copy-on-write, on real file systems that are full. Needs root.
class FullFileSystemsIT {
  private static final long BLOCK = 64 << 10;
  private static final long MIB = 1 << 20;
  private static final PoolOptions FAILING =
      PoolOptions.DEFAULT.withErrorIfNoSpace(true).withCommitPeriod(Duration.ofMinutes(5));

  @TempDir private Path scratch;

  @AfterEach
  void unmount() {
    TestMountCleaner.unmount(scratch.resolve("disk"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs", "btrfs"})
  void reservedPoolDoesNotNoticeAFullDisk(String type) throws IOException {
    try (var volumes = create(type, FAILING);
        var device = volumes.openReconnecting(volumes.get("v").id())) {
      write(device, 0, 1);
      volumes.setOptions(FAILING.withReserveSpace(true));
      assertThat(read(device, 0)).isEqualTo(1);
      volumes.extendData(8 * MIB);
      assertThatThrownBy(() -> volumes.extendData(1024 * MIB))
          .hasMessageContaining("cannot reserve");
      for (int round = 2; round < 4; round++) {
        device.discard(0, 8 * MIB);
        device.flush();
        fill();
        for (long at = 0; at < 8 * MIB; at += BLOCK) {
          write(device, at, round);
        }
        device.flush();
      }
      assertThat(volumes.mode()).isEqualTo(PoolMode.WRITE);
    }
    try (var volumes = ThinVolumeManager.open(files(), null)) {
      assertThat(volumes.options().reserveSpace()).isTrue();
    }
  }

  /// The disk has enough free space for the stream to preallocate, until another program fills it.
  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void streamResumesAfterAFullDiskAndLeavesNoPreallocatedSpace(String type) throws IOException {
    mount(type, 600);
    int sizeMib = 64;
    try (var volumes = create(files(), FAILING)) {
      volumes.extendData(128 * MIB);
      volumes.createVolume("stream", sizeMib * MIB, Set.of(), null, null);
      try (var device = volumes.open("stream")) {
        stream(device, 0, 17);
        fill();
        assertThatThrownBy(() -> stream(device, 17, sizeMib))
            .isInstanceOf(StorageException.OutOfSpace.class);
        free();
        stream(device, 17, sizeMib);
        for (long at = 0; at < sizeMib * MIB; at += BLOCK) {
          assertThat(read(device, at)).isEqualTo(at / MIB + 1);
        }
      }
    }
    try (var volumes = ThinVolumeManager.open(files(), null)) {
      assertThat(volumes.dataHostSpace().orElseThrow().allocatedBytes() / MIB).isEqualTo(sizeMib);
    }
    assertThat(ThinVolumeManager.check(files(), PoolProgressMonitor.NONE).problems()).isEmpty();
  }

  private static void stream(BlockDevice device, int fromMib, int toMib) throws IOException {
    var content = new int[(int) MIB / Integer.BYTES];
    for (int mib = fromMib; mib < toMib; mib++) {
      Arrays.fill(content, mib + 1);
      device.write(mib * MIB, MemorySegment.ofArray(content));
    }
  }

  @Test
  void reservationThatDoesNotFitChangesNothing() throws IOException {
    try (var volumes = create("ext4", FAILING)) {
      volumes.extendData(1024 * MIB);
      assertThatThrownBy(() -> volumes.setOptions(FAILING.withReserveSpace(true)))
          .isInstanceOf(StorageException.OutOfSpace.class);
      assertThat(volumes.options()).isEqualTo(FAILING);
      assertThat(volumes.dataHostSpace().orElseThrow().allocatedBytes()).isLessThan(MIB);
    }
  }

  @Test
  void loggedWritesSurviveAStopAndAStartWithoutSpace() throws IOException {
    var volumes = create("btrfs", FAILING);
    var device = volumes.openReconnecting(volumes.get("v").id());
    write(device, 0, 7);
    sh("btrfs subvolume snapshot -r disk disk/snapshot");
    fill();
    assertThatThrownBy(device::flush).isInstanceOf(StorageException.OutOfSpace.class);
    assertThatThrownBy(volumes::close).isInstanceOf(StorageException.OutOfSpace.class);
    assertThatThrownBy(() -> ThinVolumeManager.open(files(), null))
        .isInstanceOf(StorageException.OutOfSpace.class);

    free();
    try (var again = ThinVolumeManager.open(files(), null)) {
      assertThat(again.mode()).isEqualTo(PoolMode.WRITE);
      assertThat(read(again.open("v"), 0)).isEqualTo(7);
    }
    assertThat(ThinVolumeManager.check(files(), PoolProgressMonitor.NONE).problems()).isEmpty();
  }

  @Test
  void entryOfAGuestWaitsForSpace() throws Exception {
    try (var volumes = create("btrfs", PoolOptions.DEFAULT.withNoSpaceTimeout(Duration.ZERO))) {
      sh("btrfs subvolume snapshot -r disk disk/snapshot");
      fill();
      assertGuestWaitsUntilFreed(volumes);
    }
  }

  @Test
  void entryOfAGuestWaitsForAnInode() throws Exception {
    sh("mkdir disk; mount -t tmpfs -o mode=755,size=32m,nr_inodes=32 lumeo-test disk");
    try (var volumes = create(files(), PoolOptions.DEFAULT.withNoSpaceTimeout(Duration.ZERO))) {
      // As after a failed append, the next change needs a new file.
      volumes.catalog.setHoldersInMemory(volumes.get("v").id(), VolumeHolders.NONE);
      sh("touch disk/filler; i=0; while touch disk/empty$i; do i=$((i + 1)); done");
      assertGuestWaitsUntilFreed(volumes);
    }
  }

  private void assertGuestWaitsUntilFreed(ThinVolumeManager volumes) throws Exception {
    var guest =
        new VolumeHolder.RemoteGuest(
            "g",
            VolumeHolder.Access.WRITER,
            "",
            "",
            "",
            new TcpEndpoints("::1", 1, 2),
            HolderRequest.NONE);
    var events = new Semaphore(0);
    volumes.addListener(_ -> events.release());
    var id = volumes.get("v").id();
    var stored =
        new FutureTask<>(() -> {
          try {
            return volumes
                .holders()
                .replace(id, VolumeHolders.NONE, new VolumeHolders(1, List.of(guest)), false);
          } finally {
            events.release();
          }
        });
    Thread.ofPlatform().start(stored);
    events.acquire();
    free();
    assertThat(stored.get()).isTrue();
  }

  @Test
  void movedPoolCanDeleteVolumesOnAFullBtrfs() throws IOException {
    mount("btrfs");
    var old = Files.createDirectory(scratch.resolve("old"));
    try (var volumes = create(PoolFiles.in(old), FAILING)) {
      for (int i = 0; i < 40; i++) {
        volumes.createVolume("v" + i, MIB, Set.of(), null, null);
      }
      try (var move =
          new PoolMove(volumes, new PoolMoveRecord("1", old, scratch.resolve("disk")))) {
        move.copy(PoolProgressMonitor.NONE);
        move.commit();
      }
      fill();
      for (int i = 0; i < 5; i++) {
        volumes.delete("v" + i, PoolProgressMonitor.NONE);
      }
    }
    for (var file : List.of(files().catalog(), files().metadata(), files().data())) {
      assertThat(ExternalTool.named("lsattr").run(file).stdout()).matches("(?s)-*C-* .*");
    }
  }

  private ThinVolumeManager create(String type, PoolOptions options) throws IOException {
    mount(type);
    return create(files(), options);
  }

  private void mount(String type) {
    mount(type, 300);
  }

  private void mount(String type, int sizeMib) {
    sh(
        "truncate -s %dM image; mkfs.%s -q image; mkdir disk; mount -o loop image disk"
            .formatted(sizeMib, type));
  }

  private static ThinVolumeManager create(PoolFiles files, PoolOptions options) throws IOException {
    var volumes =
        ThinVolumeManager.create(
            files, new ThinVolumeManager.FormatOptions(BLOCK, 4 * MIB, MIB, options));
    volumes.createVolume("v", 8 * MIB, Set.of(), null, null);
    return volumes;
  }

  private PoolFiles files() {
    return PoolFiles.in(scratch.resolve("disk"));
  }

  private void fill() {
    sh(
        """
        touch disk/filler
        for size in 32M 4M 256K 16K 4K 4K; do
          while fallocate -o $(stat -c %s disk/filler) -l $size disk/filler; do :; done
          sync -f disk
        done
        """);
  }

  private void free() {
    sh("rm disk/filler; sync -f disk");
  }

  private void sh(String script) {
    ExternalTool.named("env").run("-C", scratch, "sh", "-ec", script).expectSuccess();
  }

  private static void write(BlockDevice device, long offset, int value) throws IOException {
    device.write(offset, MemorySegment.ofArray(new int[] {value}));
  }

  private static int read(BlockDevice device, long offset) throws IOException {
    var value = new int[1];
    device.read(offset, MemorySegment.ofArray(value));
    return value[0];
  }
}
