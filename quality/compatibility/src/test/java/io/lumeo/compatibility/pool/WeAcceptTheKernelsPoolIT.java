package io.lumeo.compatibility.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.FileDevice;
import io.lumeo.compatibility.DeviceContents;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.ThinTools;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Verifies that Lumeo can open and modify pools created by the kernel's dm-thin, and that the
/// kernel can reactivate them.
@Tag("persistent-data")
@Tag("thin")
class WeAcceptTheKernelsPoolIT {
  private static final long MIB = 1 << 20;
  private static final long BLOCK = 64 << 10;
  private static final long SIZE = 64 * MIB;

  @TempDir Path directory;

  @Test
  void fileSystemsAreReadModifiedAndReturnedToKernel() throws IOException {
    var files = emptyFiles();
    var content = Files.createDirectory(directory.resolve("content"));
    FileSystemImage.fill(content, new Random(2), 80);
    var more = Files.createDirectory(directory.resolve("more"));
    FileSystemImage.fill(more, new Random(3), 40);

    String origin;
    String snapshot;
    try (var kernel = KernelPool.activate(files.metadata(), files.data(), BLOCK)) {
      kernel.message("create_thin 0");
      kernel.open(0, SIZE);
      kernel
          .guest()
          .shell(
              """
              mkfs.ext4 -q /dev/mapper/v0
              mount /dev/mapper/v0 /mnt
              cp -r %s/. /mnt
              umount /mnt
              """
                  .formatted(content))
          .expectSuccess();
      kernel.snapshot(1, 0);
      kernel.guest().shell("mount /dev/mapper/v0 /mnt; rm -r /mnt/d3; umount /mnt").expectSuccess();
      kernel.message("set_transaction_id 0 1");
      origin = kernel.sha256(0);
      kernel.open(1, SIZE);
      snapshot = kernel.sha256(1);
      kernel.close(1);
      kernel.close(0);
    }

    ThinTools.expectClean(files.metadata());
    assertThat(ThinVolumeManager.check(files, PoolProgressMonitor.NONE).isClean()).isTrue();
    String ours = changeWithUs(files, content, origin, snapshot);
    ThinTools.expectClean(files.metadata());

    try (var kernel = KernelPool.activate(files.metadata(), files.data(), BLOCK)) {
      assertThat(kernel.statusLine()).startsWith("1 ").contains(" - rw ");
      kernel.open(1, SIZE);
      assertThat(kernel.sha256(1)).isEqualTo(snapshot);
      kernel.open(2, SIZE);
      assertThat(kernel.sha256(2)).isEqualTo(ours);
      kernel
          .guest()
          .shell(
              """
              mount /dev/mapper/v2 /mnt
              diff -r -x lost+found /mnt %s
              rm -r /mnt/*
              cp -r %s/. /mnt
              umount /mnt
              """
                  .formatted(content, more))
          .expectSuccess();
      kernel.message("delete 0");
      ours = kernel.sha256(2);
      kernel.close(2);
      kernel.close(1);
    }

    ThinTools.expectClean(files.metadata());
    try (var open = OpenPool.on(files.metadata(), files.data());
        var first = open.device(1, SIZE);
        var second = open.device(2, SIZE)) {
      assertThat(open.pool().exists(new ThinDeviceId(0))).isFalse();
      assertThat(DeviceContents.sha256(first)).isEqualTo(snapshot);
      assertThat(DeviceContents.sha256(second)).isEqualTo(ours);
      FileSystemImage.expectFiles(
          DeviceContents.save(second, directory.resolve("more.ext4")),
          more,
          directory.resolve("found"));
    }
  }

  /// Reads the kernel's data, overwrites the origin and takes snapshot 2 of snapshot 1, which has
  /// all the files. Returns the new snapshot's digest.
  private static String changeWithUs(PoolFiles files, Path content, String origin, String snapshot)
      throws IOException {
    try (var volumes = ThinVolumeManager.open(files, null)) {
      assertThat(volumes.list().stream().map(ThinVolume::name))
          .containsExactlyInAnyOrder("thin-0", "thin-1");
    }
    try (var open = OpenPool.on(files.metadata(), files.data());
        var first = open.device(0, SIZE);
        var second = open.device(1, SIZE)) {
      assertThat(open.pool().status().transactionId()).isEqualTo(1);
      assertThat(DeviceContents.sha256(first)).isEqualTo(origin);
      assertThat(DeviceContents.sha256(second)).isEqualTo(snapshot);
      FileSystemImage.expectFiles(
          DeviceContents.save(second, content.resolveSibling("kernel.ext4")),
          content,
          content.resolveSibling("kernel-files"));
      open.pool().createSnapshot(new ThinDeviceId(2), new ThinDeviceId(1));
      first.write(0, MemorySegment.ofArray(DeviceContents.random(new Random(4), (int) (20 * MIB))));
      first.discard(25 * MIB, 25 * MIB);
      assertThat(DeviceContents.sha256(second)).isEqualTo(snapshot);
      try (var third = open.device(2, SIZE)) {
        // ext4 does not use the area before its superblock.
        third.write(0, MemorySegment.ofArray(DeviceContents.random(new Random(5), 1024)));
        return DeviceContents.sha256(third);
      }
    }
  }

  @Test
  void kernelPoolKeepsSyncedDataAfterPowerLoss() throws IOException {
    var files = emptyFiles();
    var payload =
        Files.write(directory.resolve("payload"), DeviceContents.random(new Random(6), 1 << 20));
    var kernel = KernelPool.activate(files.metadata(), files.data(), BLOCK);
    kernel.message("create_thin 0");
    kernel.open(0, SIZE);
    kernel.write(0, 3 * MIB, payload);
    kernel.snapshot(1, 0);
    kernel
        .guest()
        .shell("dd if=/dev/zero of=/dev/mapper/v0 bs=64k count=100 status=none")
        .expectSuccess();
    kernel.guest().cutPower();

    ThinTools.reclaimLeakedBlocks(files.metadata());
    try (var open = OpenPool.on(files.metadata(), files.data());
        var snapshot = open.device(1, SIZE)) {
      assertThat(DeviceContents.read(snapshot, 3 * MIB, 1 << 20))
          .isEqualTo(Files.readAllBytes(payload));
      open.pool().delete(new ThinDeviceId(0));
    }
    ThinTools.expectClean(files.metadata());
  }

  @Test
  void itsHeldMetadataSnapshotIsReleasedByUs() throws IOException {
    var files = emptyFiles();
    try (var kernel = KernelPool.activate(files.metadata(), files.data(), BLOCK)) {
      kernel.message("create_thin 0");
      kernel.open(0, SIZE);
      kernel
          .guest()
          .shell("dd if=/dev/zero of=/dev/mapper/v0 bs=64k count=200 status=none")
          .expectSuccess();
      kernel.message("reserve_metadata_snap");
      kernel.close(0);
      kernel.message("delete 0");
    }
    ThinTools.expectClean(files.metadata());
    try (var open = OpenPool.on(files.metadata(), files.data())) {
      assertThat(open.pool().status().dataUsedBlocks()).isEqualTo(200);
      open.pool().message("release_metadata_snap");
      open.pool().commit();
      assertThat(open.pool().status().dataUsedBlocks()).isZero();
    }
    ThinTools.expectClean(files.metadata());
  }

  @Test
  void emptyPoolFormattedByKernelIsUsable() throws IOException {
    var files = emptyFiles();
    KernelPool.activate(files.metadata(), files.data(), BLOCK).close();
    try (var volumes = ThinVolumeManager.open(files, null)) {
      volumes.createVolume("first", SIZE, Set.of(), null, null);
      try (var device = volumes.open("first")) {
        device.write(0, MemorySegment.ofArray(new byte[100]));
      }
    }
    ThinTools.expectClean(files.metadata());
    ExternalTool.named("thin_check").run(files.metadata()).expectSuccess();
  }

  private PoolFiles emptyFiles() throws IOException {
    var files = PoolFiles.in(directory);
    FileDevice.create(files.metadata(), 8 * MIB).close();
    FileDevice.create(files.data(), 512 * MIB).close();
    return files;
  }
}
