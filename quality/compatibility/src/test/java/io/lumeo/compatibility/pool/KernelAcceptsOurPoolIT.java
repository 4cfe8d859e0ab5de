package io.lumeo.compatibility.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.SliceDevice;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.compatibility.DeviceContents;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.rig.ThinTools;
import io.lumeo.testing.rig.UserModeLinuxGuest;
import io.lumeo.thin.DiscardMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.checksum.ScrubTotals;
import io.lumeo.thin.repair.PoolMetadataRecovery;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Verifies that the kernel's dm-thin can activate and modify Lumeo's pools, and that Lumeo can
/// reopen them.
@Tag("persistent-data")
@Tag("thin")
class KernelAcceptsOurPoolIT {
  private static final long KIB = 1 << 10;
  private static final long MIB = 1 << 20;
  private static final long BLOCK = 64 * KIB;

  @TempDir Path directory;

  @Test
  void fileSystemIsMountedChangedAndSnapshottedByKernelAndReadBack() throws IOException {
    var files = PoolFiles.in(directory);
    long size = 64 * MIB;
    var content = Files.createDirectory(directory.resolve("content"));
    FileSystemImage.fill(content, new Random(1), 100);
    var image = FileSystemImage.make(directory.resolve("ext4"), size, content);

    ThinDeviceId volume;
    ThinDeviceId snapshot;
    var format =
        new ThinVolumeManager.FormatOptions(BLOCK, 512 * MIB, 8 * MIB, PoolOptions.DEFAULT);
    try (var volumes = ThinVolumeManager.create(files, format)) {
      volume = volumes.createVolume("data", size, Set.of(), null, null).id();
      try (var device = volumes.open("data")) {
        DeviceContents.load(image, device);
        device.flush();
      }
      snapshot = volumes.createSnapshot("data.before", "data", Set.of()).id();
    }
    ThinTools.expectClean(files.metadata());

    int id = volume.value();
    int theirs = 1000;
    String atTheirSnapshot;
    String atTheEnd;
    try (var kernel = KernelPool.activate(files.metadata(), files.data(), BLOCK)) {
      kernel.open(id, size);
      kernel.open(snapshot.value(), size);
      assertThat(kernel.sha256(id)).isEqualTo(kernel.sha256(snapshot.value()));
      kernel
          .guest()
          .shell(
              """
              mount /dev/mapper/v%d /mnt
              diff -r -x lost+found /mnt %s
              cp -r /mnt/d0 /mnt/copied
              rm -r /mnt/d1
              umount /mnt
              """
                  .formatted(id, content))
          .expectSuccess();
      kernel.snapshot(theirs, id);
      kernel
          .guest()
          .shell("mount /dev/mapper/v%d /mnt; rm -r /mnt/d2; umount /mnt".formatted(id))
          .expectSuccess();
      kernel.open(theirs, size);
      atTheirSnapshot = kernel.sha256(theirs);
      atTheEnd = kernel.sha256(id);
      kernel.close(theirs);
      kernel.close(snapshot.value());
      kernel.close(id);
    }

    ThinTools.expectClean(files.metadata());
    try (var volumes = ThinVolumeManager.openReadOnly(files)) {
      assertThat(volumes.list().stream().map(ThinVolume::name))
          .containsExactlyInAnyOrder("data", "data.before", "thin-" + theirs);
      try (var device = volumes.open("data");
          var before = volumes.open("data.before")) {
        assertThat(DeviceContents.sha256(device)).isEqualTo(atTheEnd);
        FileSystemImage.expectFiles(
            DeviceContents.save(before, directory.resolve("before")),
            content,
            directory.resolve("files-before"));
        change(content);
        FileSystemImage.expectFiles(
            DeviceContents.save(device, directory.resolve("after")),
            content,
            directory.resolve("files-after"));
      }
    }
    try (var pool = OpenPool.on(files.metadata(), files.data());
        var device = pool.device(theirs, size)) {
      assertThat(DeviceContents.sha256(device)).isEqualTo(atTheirSnapshot);
    }
    assertThat(ThinVolumeManager.check(files, PoolProgressMonitor.NONE).isClean()).isTrue();
    expectRepairToFindTheKernelsSnapshot(files);
  }

  /// The shutdown record predates the kernel's commits, and the catalog lacks the kernel's
  /// snapshot.
  private static void expectRepairToFindTheKernelsSnapshot(PoolFiles files) throws IOException {
    try (var metadata = FileDevice.open(files.metadata(), FileDevice.AccessMode.READ_WRITE)) {
      metadata.writeZeroes(0, 4 * KIB, WriteZeroesMode.KEEP_ALLOCATED);
    }
    try (var recovery = new PoolMetadataRecovery(files, null, 0)) {
      var report = recovery.repair(0, 0, PoolProgressMonitor.NONE);
      assertThat(report.deviceCount()).isEqualTo(3);
      assertThat(report.candidates().getFirst().noted()).isFalse();
    }
  }

  /// Applies the same changes that the guest made to the file system.
  private static void change(Path content) throws IOException {
    var copied = Files.createDirectory(content.resolve("copied"));
    try (var files = Files.list(content.resolve("d0"))) {
      for (var file : files.toList()) {
        Files.copy(file, copied.resolve(file.getFileName()));
      }
    }
    for (var removed : List.of("d1", "d2")) {
      try (var files = Files.list(content.resolve(removed))) {
        for (var file : files.toList()) {
          Files.delete(file);
        }
      }
      Files.delete(content.resolve(removed));
    }
  }

  /// An overwrite alone would make the kernel commit nothing, and so leave no trace.
  @Test
  void checksumsSurviveTheKernelsReadsButNotItsOverwrites() throws IOException {
    var files = PoolFiles.in(directory);
    var format = new ThinVolumeManager.FormatOptions(BLOCK, 64 * MIB, 8 * MIB, PoolOptions.DEFAULT);
    int id;
    try (var volumes = ThinVolumeManager.create(files, format)) {
      id = volumes.createVolume("data", MIB, Set.of(), null, null).id().value();
      try (var device = volumes.open("data")) {
        device.write(0, MemorySegment.ofArray(new byte[(int) MIB]).fill((byte) 1));
      }
    }

    for (boolean writes : List.of(false, true)) {
      try (var kernel = KernelPool.activate(files.metadata(), files.data(), BLOCK)) {
        kernel.open(id, MIB);
        var command =
            writes
                ? "dd if=/dev/zero of=/dev/mapper/v%d bs=4k count=1 conv=fsync"
                : "cat /dev/mapper/v%d >/dev/null";
        kernel.guest().shell(command.formatted(id)).expectSuccess();
        kernel.close(id);
      }
      try (var volumes = ThinVolumeManager.open(files, null)) {
        var totals = volumes.checksums().orElseThrow().scrub(0, 64 * MIB).totals();
        assertThat(totals)
            .isEqualTo(writes ? new ScrubTotals(0, 0, MIB, 0) : new ScrubTotals(MIB, 0, 0, 0));
      }
    }
  }

  @Test
  void aWriteOfTheKernelToAFrozenVolumeShowsInItsMappings() throws IOException {
    var files = PoolFiles.in(directory);
    var format = new ThinVolumeManager.FormatOptions(BLOCK, 64 * MIB, 8 * MIB, PoolOptions.DEFAULT);
    ThinDeviceId id;
    try (var volumes = ThinVolumeManager.create(files, format)) {
      id = volumes.createVolume("copy", MIB, Set.of(), null, null).id();
      try (var device = volumes.open("copy")) {
        device.write(0, MemorySegment.ofArray(new byte[(int) MIB]).fill((byte) 1));
      }
      volumes.freeze(id);
    }

    try (var kernel = KernelPool.activate(files.metadata(), files.data(), BLOCK)) {
      kernel.open(id.value(), MIB);
      var command = "dd if=/dev/zero of=/dev/mapper/v%d bs=4k count=1 conv=fsync";
      kernel.guest().shell(command.formatted(id.value())).expectSuccess();
      kernel.close(id.value());
    }

    try (var volumes = ThinVolumeManager.open(files, null)) {
      var found = new ArrayList<Long>();
      volumes.unmodified("copy", (offset, length, _) -> found.addAll(List.of(offset, length)));
      assertThat(found).containsExactly(BLOCK, MIB - BLOCK);
    }
  }

  @Test
  void kernelStatusMatchesLumeo() throws IOException {
    var metadata = directory.resolve("pool.meta");
    var data = directory.resolve("pool.data");
    OpenPool.format(metadata, 16 * MIB, data, 100 * MIB, 128 * KIB);
    String ours;
    String ourThin;
    try (var open = OpenPool.on(metadata, data)) {
      var pool = open.pool();
      // The guest's disks do not support block-sized discards, and its kernel reports that.
      pool.setOptions(pool.options().withDiscard(DiscardMode.NO_PASSDOWN));
      pool.message("create_thin 3");
      pool.message("set_transaction_id 0 7");
      try (var device = open.device(3, 10 * MIB)) {
        device.write(5 * MIB, MemorySegment.ofArray(new byte[(int) MIB]));
      }
      pool.message("reserve_metadata_snap");
      pool.message("create_snap 4 3");
      pool.commit();
      ours = pool.statusLine();
      ourThin = pool.thinStatusLine(new ThinDeviceId(3));
    }
    var walk = PoolFiles.in(Files.createDirectory(directory.resolve("walk")));
    var walked = makeThePoolOfTheWalkthrough(walk);
    var disks = List.of(metadata, data, walk.metadata(), walk.data());
    try (var kernel = KernelPool.activate(disks, 128 * KIB, 100 * MIB)) {
      assertThat(kernel.statusLine()).isEqualTo(ours);
      assertThat(activatedByItsTable(kernel.guest())).isEqualTo(walked);
      kernel.open(3, 10 * MIB);
      assertThat(kernel.guest().run("dmsetup", "status", "v3").stdout().strip())
          .isEqualTo("0 20480 thin " + ourThin);
      kernel.close(3);
      kernel.message("release_metadata_snap");
    }
    ThinTools.expectClean(metadata);
  }

  /// Creates a pool with two trailing sectors, a low-water mark and a feature. Returns its line.
  private static String makeThePoolOfTheWalkthrough(PoolFiles files) throws IOException {
    var options =
        PoolOptions.DEFAULT
            .withLowWaterBlocks(65_536)
            .withZeroNewBlocks(false)
            .withDiscard(DiscardMode.NO_PASSDOWN);
    FileDevice.create(files.metadata(), 64 * MIB).close();
    FileDevice.create(files.data(), 20_971_522L * 512).close();
    try (var volumes =
        ThinVolumeManager.create(
            files,
            new ThinVolumeManager.FormatOptions(BLOCK, 20_971_522L * 512, 64 * MIB, options))) {
      volumes.message("create_thin 0");
      volumes.message("create_snap 1 0");
      return volumes.statusLine();
    }
  }

  /// Runs the page's commands verbatim, except for the disk names.
  private static String activatedByItsTable(UserModeLinuxGuest guest) throws IOException {
    var page = RepositoryPaths.path(Path.of("docs/tutorials/dm-thin.md"));
    var table =
        Files.readString(page)
            .lines()
            .filter(line -> line.contains(" thin-pool /dev/loop0 "))
            .map(line -> line.strip().replace("\"", ""))
            .findFirst()
            .orElseThrow()
            .replace("/dev/loop0", guest.disk(2))
            .replace("/dev/loop1", guest.disk(3));
    guest.run("dmsetup", "create", "walk", "--table", table).expectSuccess();
    for (int id : new int[] {0, 1}) {
      var thin = "0 2097152 thin /dev/mapper/walk " + id;
      guest.run("dmsetup", "create", "walked" + id, "--table", thin).expectSuccess();
      guest.run("dmsetup", "remove", "walked" + id).expectSuccess();
    }
    var status = guest.run("dmsetup", "status", "walk").expectSuccess().stdout().strip();
    guest.run("dmsetup", "remove", "walk").expectSuccess();
    return status.replaceFirst("^0 20971522 thin-pool ", "");
  }

  @Test
  void deepTreesAndManySnapshotsAreChangedByKernelAndReadBack() throws IOException {
    var metadata = directory.resolve("pool.meta");
    var data = directory.resolve("pool.data");
    long size = 2048 * MIB;
    int blocks = (int) (size / BLOCK);
    int snapshots = 400;
    OpenPool.format(metadata, 64 * MIB, data, 4096 * MIB, BLOCK);
    try (var open = OpenPool.on(metadata, data)) {
      var pool = open.pool();
      pool.createThin(new ThinDeviceId(0));
      var random = new Random(5);
      try (var device = open.device(0, size)) {
        for (int i = 0; i < 4_000; i++) {
          device.write(random.nextInt(blocks) * BLOCK, stamp(i));
        }
        device.flush();
        for (int id = 1; id <= snapshots; id++) {
          pool.createSnapshot(new ThinDeviceId(id), new ThinDeviceId(id / 2));
          device.write(random.nextInt(blocks) * BLOCK, stamp(-id));
        }
      }
    }
    ThinTools.expectClean(metadata);

    var payload =
        Files.write(directory.resolve("payload"), DeviceContents.random(new Random(6), 4096));
    Map<Integer, String> theirs = new TreeMap<>();
    try (var kernel = KernelPool.activate(metadata, data, BLOCK)) {
      kernel.open(0, size);
      kernel.open(77, size);
      for (int i = 0; i < 40; i++) {
        kernel.write(i % 2 == 0 ? 0 : 77, i * (37 * BLOCK), payload);
      }
      kernel.discard(77, 300 * MIB, 300 * MIB);
      kernel.snapshot(5000, 77);
      theirs.put(0, sampled(kernel, 0));
      theirs.put(77, sampled(kernel, 77));
      kernel.close(0);
      kernel.close(77);
      for (int id = 100; id < 140; id++) {
        kernel.message("delete " + id);
      }
    }
    ThinTools.expectClean(metadata);
    try (var open = OpenPool.on(metadata, data)) {
      assertThat(open.pool().devices()).hasSize(snapshots + 2 - 40);
      for (var entry : theirs.entrySet()) {
        try (var device = open.device(entry.getKey(), size)) {
          assertThat(sampled(device)).isEqualTo(entry.getValue());
        }
      }
      for (int id = 200; id < 300; id++) {
        open.pool().delete(new ThinDeviceId(id));
      }
    }
    ThinTools.expectClean(metadata);
  }

  /// Returns a sector with unique contents.
  private static MemorySegment stamp(int number) {
    return MemorySegment.ofArray(DeviceContents.random(new Random(number), 512));
  }

  /// Returns a digest of the first 64 MiB.
  private static String sampled(KernelPool kernel, int id) {
    return kernel
        .guest()
        .shell("head -c %d /dev/mapper/v%d | sha256sum".formatted(64 * MIB, id))
        .expectSuccess()
        .stdout()
        .split(" ", 2)[0];
  }

  private static String sampled(BlockDevice device) throws IOException {
    return DeviceContents.sha256(new SliceDevice(device, 0, 64 * MIB));
  }

  /// Lumeo and the kernel alternately modify the pool, and the contents are checked against a
  /// model.
  @SeededTest(seeds = 1)
  void historiesGoBackAndForth(Random random) throws IOException {
    var metadata = directory.resolve("pool.meta");
    var data = directory.resolve("pool.data");
    OpenPool.format(metadata, 8 * MIB, data, 512 * MIB, BLOCK);
    var model = new Model(random);
    for (int round = 0; round < 3; round++) {
      try (var open = OpenPool.on(metadata, data)) {
        model.expectIn(open);
        model.changeWithUs(open.pool(), open);
      }
      ThinTools.expectClean(metadata);
      try (var kernel = KernelPool.activate(metadata, data, BLOCK)) {
        model.changeWithKernel(kernel);
      }
      ThinTools.expectClean(metadata);
    }
    try (var open = OpenPool.on(metadata, data)) {
      model.expectIn(open);
    }
  }

  /// The expected contents of all devices, and the operations on them.
  private final class Model {
    private static final int SIZE = 8 << 20;

    private final Random random;
    private final Map<Integer, byte[]> devices = new TreeMap<>();
    private int nextId;

    Model(Random random) {
      this.random = random;
    }

    void expectIn(OpenPool open) throws IOException {
      assertThat(open.pool().devices().stream().map(details -> details.id().value()))
          .containsExactlyElementsOf(devices.keySet());
      for (var entry : devices.entrySet()) {
        try (var device = open.device(entry.getKey(), SIZE)) {
          assertThat(Arrays.mismatch(DeviceContents.read(device, 0, SIZE), entry.getValue()))
              .as("the first byte of device %d that differs", entry.getKey())
              .isEqualTo(-1);
        }
      }
    }

    void changeWithUs(ThinPool pool, OpenPool open) throws IOException {
      for (int step = 0; step < 60; step++) {
        int dice = random.nextInt(12);
        if (devices.isEmpty() || (dice == 0 && devices.size() < 6)) {
          pool.createThin(new ThinDeviceId(nextId));
          devices.put(nextId++, new byte[SIZE]);
        } else if (dice == 1 && devices.size() < 6) {
          int origin = any();
          pool.createSnapshot(new ThinDeviceId(nextId), new ThinDeviceId(origin));
          devices.put(nextId++, devices.get(origin).clone());
        } else if (dice == 2 && devices.size() > 3) {
          int id = any();
          pool.delete(new ThinDeviceId(id));
          devices.remove(id);
        } else {
          int id = any();
          try (var device = open.device(id, SIZE)) {
            int length = 1 + random.nextInt(300_000);
            int offset = random.nextInt(SIZE - length);
            if (dice < 5) {
              device.writeZeroes(offset, length, WriteZeroesMode.MAY_PUNCH);
              Arrays.fill(devices.get(id), offset, offset + length, (byte) 0);
            } else {
              byte[] bytes = DeviceContents.random(random, length);
              device.write(offset, MemorySegment.ofArray(bytes));
              System.arraycopy(bytes, 0, devices.get(id), offset, length);
            }
          }
        }
      }
    }

    void changeWithKernel(KernelPool kernel) throws IOException {
      for (int id : devices.keySet()) {
        kernel.open(id, SIZE);
      }
      for (int step = 0; step < 15; step++) {
        int dice = random.nextInt(10);
        int id = any();
        if (dice == 0 && devices.size() < 8) {
          kernel.snapshot(nextId, id);
          kernel.open(nextId, SIZE);
          devices.put(nextId++, devices.get(id).clone());
        } else if (dice == 1 && devices.size() > 3) {
          kernel.close(id);
          kernel.message("delete " + id);
          devices.remove(id);
        } else if (dice < 4) {
          int begin = random.nextInt(SIZE / (int) BLOCK) * (int) BLOCK;
          int length = Math.min(4 * (int) BLOCK, SIZE - begin);
          kernel.discard(id, begin, length);
          Arrays.fill(devices.get(id), begin, begin + length, (byte) 0);
        } else {
          int length = 512 * (1 + random.nextInt(400));
          int offset = 512 * random.nextInt((SIZE - length) / 512);
          byte[] bytes = DeviceContents.random(random, length);
          var source = Files.write(Files.createTempFile(directory, "write", ""), bytes);
          kernel.write(id, offset, source);
          System.arraycopy(bytes, 0, devices.get(id), offset, length);
        }
      }
      for (int id : new ArrayList<>(devices.keySet())) {
        assertThat(kernel.sha256(id))
            .as("the kernel's content of device %d", id)
            .isEqualTo(sha256(devices.get(id)));
        kernel.close(id);
      }
    }

    private static String sha256(byte[] bytes) throws IOException {
      try (var memory = new MemoryDevice(bytes.length)) {
        memory.write(0, MemorySegment.ofArray(bytes));
        return DeviceContents.sha256(memory);
      }
    }

    private int any() {
      var ids = List.copyOf(devices.keySet());
      return ids.get(random.nextInt(ids.size()));
    }
  }
}
