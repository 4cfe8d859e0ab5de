package io.lumeo.thin.volume;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static io.lumeo.thin.repair.ThinPoolFixture.assertHolds;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.FileDevice;
import io.lumeo.block.holder.HolderLifetime;
import io.lumeo.block.holder.HolderRequest;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.SmallTmpfs;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.SimulatedPoolClock;
import io.lumeo.thin.ThinDevice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The evidence for a replay, on real file systems. Each test writes a flushed 1, takes a snapshot,
/// writes an unflushed 2, and kills the pool. Needs root.
class MappingLogIT {
  @TempDir private Path scratch;
  private SmallTmpfs lower;
  private PoolFiles files;
  private FileDevice metadata;
  private FileDevice data;
  private ThinVolumeManager volumes;
  private ThinDevice device;

  @BeforeEach
  void createDisk() throws IOException {
    lower = SmallTmpfs.mount(scratch.resolve("lower"), 80);
    files = PoolFiles.in(Files.createDirectory(scratch.resolve("disk")));
  }

  @AfterEach
  void unmount() {
    try (var _ = lower) {
      shell("umount --lazy disk");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs", "btrfs"})
  void logIsReplayedUntilTheDiskIsRemounted(String type) throws IOException {
    serve(type);
    kill();
    expect(2, true);

    open();
    volumes.createSnapshot("later", "v", Set.of());
    device.write(0, bytes(3, 512));
    kill();
    shell("umount disk; mount lower/image disk");
    expect(2, false);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "cp -a . ../copy; rm pool.*; cp -a ../copy/* .",
        "dd if=pool.meta of=pool.meta bs=4k count=1 conv=notrunc",
        "fallocate --punch-hole --offset 64k --length 1M pool.data",
        "truncate --size 4k pool.catalog.redo",
        "yes | dd of=pool.catalog.redo bs=512 seek=1 count=1 conv=notrunc"
      })
  void logIsRejectedAfterAnotherProgram(String program) throws IOException {
    serve("ext4");
    kill();

    shell("cd disk; " + program);

    expect(1, false);
  }

  /// The process is killed in the sync that reports the error, so it cannot record it.
  @Test
  void logIsRejectedAfterAFailedSync() throws IOException {
    serve("ext4");
    lower.fill();
    assertThatThrownBy(data::flush).isInstanceOf(IOException.class);
    kill();
    lower.free();

    expect(1, false);
  }

  @Test
  void failedCommitGivesErrorsInsteadOfOlderContent() throws IOException {
    serve("ext4");
    lower.fill();
    assertThatThrownBy(data::flush).isInstanceOf(IOException.class);
    lower.free();

    assertThatThrownBy(device::flush).isInstanceOf(IOException.class);

    assertThatThrownBy(() -> device.read(0, bytes(0, 512)))
        .hasMessageContaining("lost completed writes");
    volumes.openReconnecting(device.id()).close();
    assertThat(volumes.holders().get(device.id()).entries()).isEmpty();
    kill();
    expect(1, false);
  }

  @Test
  void logWorksOnAFullDisk() throws IOException {
    serve("tmpfs");
    new SmallTmpfs(scratch.resolve("disk")).fill();
    kill();
    expect(2, true);

    open();
    device.discard(0, BLOCK);
    assertThat(volumes.pool.uncommittedMetadataBytes()).isPositive();
    kill();
    expect(0, true);
  }

  @Test
  void readOnlyPoolServesNoClientOfTheLogAndKeepsIt() throws IOException {
    serve("tmpfs");
    kill();

    try (var readOnly = ThinVolumeManager.openReadOnly(files)) {
      assertThat(readOnly.holders().get(device.id()).entries()).isEmpty();
    }
    ThinVolumeManager.replayLog(files);
    assertThat(MappingLogFile.isPending(files)).isFalse();

    expect(2, true);
  }

  @Test
  void cleanShutdownSurvivesARemount() throws IOException {
    serve("ext4");
    volumes.close();

    shell("umount disk; mount lower/image disk");

    expect(2, true);
  }

  @Test
  void fileSystemWithoutEvidenceCommitsInstead() throws IOException {
    serve("ramfs");
    assertThat(volumes.pool.uncommittedMetadataBytes()).isZero();
    device.write(0, bytes(2, 512));
    kill();

    expect(2, true);
  }

  private void serve(String type) throws IOException {
    shell(
        switch (type) {
          case "tmpfs", "ramfs" -> "mount -t %s -o size=8m none disk".formatted(type);
          // Without a journal, which a failed write would abort.
          case "ext4" ->
              "mkfs.ext4 -q -b 4096 -O ^has_journal lower/image 64M; mount lower/image disk";
          default ->
              "truncate --size 300M lower/image; mkfs.%s -q lower/image; mount lower/image disk"
                  .formatted(type);
        });
    try (var created =
        ThinVolumeManager.create(
            files,
            new ThinVolumeManager.FormatOptions(BLOCK, 16 << 20, 1 << 20, PoolOptions.DEFAULT))) {
      var id = created.createVolume("v", 1 << 20, Set.of(), null, null).id();
      var mount =
          new VolumeHolder.LocalAttachment(
              "1",
              VolumeHolder.Access.WRITER,
              "",
              "",
              "",
              HolderLifetime.ofPath(scratch),
              HolderRequest.NONE);
      created
          .holders()
          .replace(id, VolumeHolders.NONE, VolumeHolders.NONE.attach("v", mount), true);
    }
    open();
    device.write(0, bytes(1, BLOCK));
    volumes.createSnapshot("s", "v", Set.of());
    device.write(0, bytes(2, 512));
  }

  private void open() throws IOException {
    metadata = FileDevice.open(files.metadata(), FileDevice.AccessMode.READ_WRITE);
    data = FileDevice.open(files.data(), FileDevice.AccessMode.READ_WRITE);
    volumes = ThinVolumeManager.open(files, metadata, data, null, new SimulatedPoolClock());
    device = volumes.openReconnecting(volumes.get("v").id());
  }

  /// Closes the files under the pool, so that it can write nothing more.
  private void kill() throws IOException {
    volumes.log.close();
    metadata.close();
    data.close();
    assertThatThrownBy(volumes::close).isInstanceOf(IOException.class);
  }

  /// Opens the pool twice, because the outcome must be durable.
  private void expect(int value, boolean isAttached) throws IOException {
    for (int i = 0; i < 2; i++) {
      try (var reopened = ThinVolumeManager.open(files, null);
          var volume = reopened.open("v")) {
        assertHolds(volume, 0, 512, value);
        assertHolds(volume, 512, BLOCK - 512, Math.min(value, 1));
        assertThat(reopened.holders().get(volume.id()).entries()).hasSize(isAttached ? 1 : 0);
      }
    }
    assertThat(ThinVolumeManager.check(files, PoolProgressMonitor.NONE).problems()).isEmpty();
  }

  private void shell(String script) {
    ExternalTool.named("sh")
        .run("-ec", "PATH=$PATH:/usr/sbin; cd \"$0\"; " + script, scratch)
        .expectSuccess();
  }
}
