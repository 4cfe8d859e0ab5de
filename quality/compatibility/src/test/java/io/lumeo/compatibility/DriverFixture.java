package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.compatibility.lvm.LvmGuest;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.CephTestCluster;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import org.assertj.core.api.ThrowingConsumer;

/// A pool of one driver in the [DriverContract], with access to its volumes that bypasses the
/// driver.
interface DriverFixture {
  StorageSystem system();

  /// The uuid of the pool.
  default String pool() throws StorageException {
    return system().basicInventory().pools().getFirst().uuid();
  }

  /// Fills a range with one byte, by every means that an administrator has.
  ///
  /// @return false if the system has no way to write to this snapshot or incomplete copy
  boolean write(Volume volume, VolumeRange range, byte value) throws Exception;

  /// As [#write], but discards the range.
  boolean discard(Volume volume, VolumeRange range) throws Exception;

  /// Whether the volume has this content.
  boolean holds(Volume volume, byte[] expected) throws Exception;

  /// Renames a snapshot, with the system's own tools if it has any.
  default void rename(Volume snapshot, String name) throws Exception {
    system().apply(system().plan(new Change.Rename(snapshot.uuid(), name)), ProgressMonitor.none());
  }

  /// Opens a volume by its name.
  interface Opener {
    BlockDevice open(String name) throws IOException;
  }

  /// A fixture whose volumes are in-process block devices.
  ///
  /// @param refusesIncompleteCopies whether `opener` uses the client path, which must reject
  ///   incomplete copies
  record OfDevices(StorageSystem system, Opener opener, boolean refusesIncompleteCopies)
      implements DriverFixture {
    @Override
    public boolean write(Volume volume, VolumeRange range, byte value) throws IOException {
      var bytes = MemorySegment.ofArray(new byte[(int) range.lengthBytes()]).fill(value);
      return change(volume, device -> device.write(range.offset(), bytes));
    }

    @Override
    public boolean discard(Volume volume, VolumeRange range) throws IOException {
      return change(volume, device -> device.discard(range.offset(), range.lengthBytes()));
    }

    private boolean change(Volume volume, ThrowingConsumer<BlockDevice> change) throws IOException {
      if (refusesIncompleteCopies && volume.isIncompleteCopy()) {
        assertThatThrownBy(() -> opener.open(volume.name()).close())
            .hasMessageContaining("incomplete copy");
        return false;
      }
      try (var device = opener.open(volume.name())) {
        if (device.isReadOnly()) {
          return false;
        }
        change.accept(device);
        device.flush();
        return true;
      } finally {
        awaitClosed(volume);
      }
    }

    @Override
    public boolean holds(Volume volume, byte[] expected) throws IOException {
      try (var device = opener.open(volume.name())) {
        var actual = new byte[expected.length];
        device.read(0, MemorySegment.ofArray(actual));
        return Arrays.equals(actual, expected);
      } finally {
        awaitClosed(volume);
      }
    }

    /// The server notices a disconnect with a short delay.
    private void awaitClosed(Volume volume) {
      await()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(5))
          .until(() -> !system.isInUse(volume.uuid()));
    }
  }

  /// A thin pool named `pool` in a volume group of a guest.
  record OfLvm(LvmGuest guest, String group) implements DriverFixture {
    @Override
    public StorageSystem system() {
      return guest.system;
    }

    @Override
    public String pool() {
      return guest.output("lvs --noheadings -o uuid %s/pool", group);
    }

    @Override
    public boolean write(Volume volume, VolumeRange range, byte value) {
      return change(
          volume,
          "head -c %d /dev/zero | tr '\\0' '\\%o' | dd of=$device bs=64k seek=%d oflag=seek_bytes conv=fsync"
              .formatted(range.lengthBytes(), value, range.offset()));
    }

    @Override
    public boolean discard(Volume volume, VolumeRange range) {
      return change(
          volume,
          "blkdiscard -f -o %d -l %d $device".formatted(range.offset(), range.lengthBytes()));
    }

    private boolean change(Volume volume, String script) {
      run(
          volume,
          volume.readOnly()
              ? "lvchange -qq -prw $device; %s; lvchange -qq -pr $device".formatted(script)
              : script);
      return true;
    }

    @Override
    public boolean holds(Volume volume, byte[] expected) {
      return run(volume, "sha256sum $device | cut -c1-64").equals(Sha256.hex(expected));
    }

    @Override
    public void rename(Volume snapshot, String name) {
      guest.shell("lvrename %s %s %s", group, snapshot.name(), name);
    }

    private String run(Volume volume, String script) {
      return guest.output(
          "device=/dev/%s/%s; %s",
          group,
          volume.name(),
          volume.active()
              ? script
              : "lvchange -ay -K $device; %s; lvchange -an $device".formatted(script));
    }
  }

  /// The RBD pool of a real Ceph, through QEMU.
  record OfCeph(CephTestCluster rig, StorageSystem system, Path scratch) implements DriverFixture {
    @Override
    public String pool() throws StorageException {
      return system.basicInventory().pool(CephTestCluster.POOL).orElseThrow().uuid();
    }

    @Override
    public boolean write(Volume volume, VolumeRange range, byte value) throws StorageException {
      return change(
          volume, "write -P %d %d %d".formatted(value, range.offset(), range.lengthBytes()));
    }

    @Override
    public boolean discard(Volume volume, VolumeRange range) throws StorageException {
      return change(volume, "discard %d %d".formatted(range.offset(), range.lengthBytes()));
    }

    private boolean change(Volume volume, String command) throws StorageException {
      if (volume.isSnapshot()) {
        return false;
      }
      ExternalTool.named("qemu-io")
          .run("-f", "raw", "-d", "unmap", "-c", command, rig.qemuAddress(spec(volume)))
          .expectSuccess();
      return true;
    }

    @Override
    public boolean holds(Volume volume, byte[] expected) throws IOException {
      Files.deleteIfExists(scratch);
      rig.rbd("export", spec(volume), scratch);
      return Arrays.equals(Files.readAllBytes(scratch), expected);
    }

    @Override
    public void rename(Volume snapshot, String name) throws StorageException {
      var spec = spec(snapshot);
      rig.rbd("snap", "rename", spec, spec.replaceFirst("@.*", "@" + name));
    }

    private String spec(Volume volume) throws StorageException {
      return String.valueOf(system.monitoring().details(volume.uuid()).get("rbd"));
    }
  }
}
