package io.lumeo.thin.disk;

import static io.lumeo.thin.repair.ThinPoolFixture.assertHolds;
import static io.lumeo.thin.repair.ThinPoolFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.DataFileDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.SmallTmpfs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Direct I/O on real devices and file systems. Needs root.
class DataFileDeviceIT {
  @TempDir Path directory;

  @Test
  void aDiskWithLargeSectorsTakesSmallWritesAndFailsOnlyTheRequestThatHitsAnError()
      throws IOException {
    try (var backing = SmallTmpfs.mount(directory.resolve("backing"), 1)) {
      var image = backing.directory().resolve("disk");
      FileDevice.create(image, 8 << 20).close();
      var loop = run("losetup", "--find", "--show", "--sector-size=4096", image);
      try (var device = open(FileDevice.open(Path.of(loop), FileDevice.AccessMode.READ_WRITE))) {
        var sector = bytes(1, 512);
        device.write(512, sector);
        backing.fill();

        assertThatThrownBy(() -> device.write(1 << 20, sector)).isInstanceOf(IOException.class);

        device.flush();
        assertHolds(device, 512, 512, 1);
      } finally {
        run("losetup", "--detach", loop);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "ext4, defaults, true",
    "ext4, data=journal, false",
    "xfs, defaults, true",
    "btrfs, defaults, false"
  })
  void writesAreDirectOnlyWhereThatIsSafe(String type, String options, boolean isDirect)
      throws IOException {
    var image = directory.resolve("image");
    var mounted = Files.createDirectory(directory.resolve("mounted"));
    FileDevice.create(image, 320 << 20).close();
    run("mkfs." + type, "-q", image);
    run("mount", "-o", "loop," + options, image, mounted);
    try (var device = open(FileDevice.createForOverwrites(mounted.resolve("data"), 1 << 20))) {
      var data = bytes(2, 256 << 10);
      device.write(0, data);

      var cachedPages = run("fincore", "--noheadings", "--output=PAGES", mounted.resolve("data"));

      assertThat(device.hasBlockingWrites()).isEqualTo(isDirect);
      assertThat(cachedPages.equals("0")).isEqualTo(isDirect);
      assertHolds(device, 0, data.byteSize(), 2);
    } finally {
      run("umount", mounted);
    }
  }

  private static BlockDevice open(FileDevice file) throws IOException {
    return DataFileDevice.of(file, System::nanoTime);
  }

  private static String run(String program, Object... arguments) {
    return ExternalTool.named(program).run(arguments).expectSuccess().stdout().strip();
  }
}
