package io.lumeo.filesystem;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.DeviceNumber;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A block device of this host as sysfs describes it. Needs no privileges and no device node.
///
/// @param directory such as `/sys/class/block/loop0`
public record SysfsBlockDevice(Path directory) {

  /// Finds a device by its node, or by the kernel's name if `/dev` lacks the node.
  ///
  /// @throws IOException if the node cannot be read
  public static SysfsBlockDevice of(Path device) throws IOException {
    return new SysfsBlockDevice(
        Files.exists(device)
            ? Path.of("/sys/dev/block", DeviceNumber.at(device).toString()).toRealPath()
            : Path.of("/sys/class/block").resolve(device.getFileName()));
  }

  /// Its `major:minor`.
  ///
  /// @throws IOException if it does not exist
  public String number() throws IOException {
    return attribute("dev");
  }

  /// Its current size.
  ///
  /// @throws IOException if it does not exist
  public long sizeBytes() throws IOException {
    return Long.parseLong(attribute("size")) * BlockDevice.SECTOR_BYTES;
  }

  /// Whether it is `base`, or reaches it through partitions, device mapper, MD or loop devices.
  ///
  /// @throws IOException if a device disappears
  public boolean isStackedOn(SysfsBlockDevice base) throws IOException {
    if (number().equals(base.number())) {
      return true;
    }
    if (Files.exists(directory.resolve("partition"))) {
      return new SysfsBlockDevice(directory.resolve("..")).isStackedOn(base);
    }
    if (Files.exists(directory.resolve("loop"))) {
      var file = Path.of(attribute("loop/backing_file"));
      return file.startsWith("/dev") && !Files.isRegularFile(file) && of(file).isStackedOn(base);
    }
    try (var lower = Files.newDirectoryStream(directory.resolve("slaves"))) {
      for (var device : lower) {
        if (new SysfsBlockDevice(device).isStackedOn(base)) {
          return true;
        }
      }
    }
    return false;
  }

  private String attribute(String name) throws IOException {
    return Files.readString(directory.resolve(name)).strip();
  }
}
