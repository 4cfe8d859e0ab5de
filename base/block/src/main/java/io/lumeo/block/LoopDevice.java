package io.lumeo.block;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Looks up loop devices and their backing files in sysfs.
final class LoopDevice {
  private static final Path BLOCK_DEVICES = Path.of("/sys/dev/block");
  private static final Path DISKS = Path.of("/sys/block");

  private LoopDevice() {}

  /// The backing file of a loop device that maps an entire file. Empty for other devices, including
  /// a loop device that maps only part of a file, whose remainder others may use.
  static Optional<Path> wholeBackingFile(DeviceNumber number) throws IOException {
    return wholeBackingFile(BLOCK_DEVICES, number);
  }

  static Optional<Path> wholeBackingFile(Path blockDevices, DeviceNumber number)
      throws IOException {
    var loop = blockDevices.resolve(number.toString()).resolve("loop");
    try {
      return isZero(loop.resolve("offset")) && isZero(loop.resolve("sizelimit"))
          ? Optional.of(Path.of(line(loop.resolve("backing_file"))))
          : Optional.empty();
    } catch (NoSuchFileException _) {
      return Optional.empty(); // not a loop device, or not attached
    }
  }

  /// The loop devices backed by all or part of `file`, such as `/dev/loop0`.
  static List<Path> backedBy(Path file) throws IOException {
    return backedBy(DISKS, file);
  }

  static List<Path> backedBy(Path disks, Path file) throws IOException {
    var realPath = file.toRealPath().toString();
    var found = new ArrayList<Path>();
    try (var devices = Files.newDirectoryStream(disks, "loop*")) {
      for (var device : devices) {
        if (backingFile(device).filter(realPath::equals).isPresent()) {
          found.add(Path.of("/dev").resolve(device.getFileName()));
        }
      }
    } catch (NoSuchFileException _) {
      return List.of(); // no devices are visible to this process
    }
    return found;
  }

  private static Optional<String> backingFile(Path device) {
    try {
      return Optional.of(line(device.resolve("loop/backing_file")));
    } catch (IOException _) {
      // The device is unattached or being detached (ENODEV), or its file name cannot be decoded.
      return Optional.empty();
    }
  }

  /// Strips only the kernel's newline, because a file name may end in whitespace.
  private static String line(Path attribute) throws IOException {
    var text = Files.readString(attribute);
    return text.endsWith("\n") ? text.substring(0, text.length() - 1) : text;
  }

  private static boolean isZero(Path attribute) throws IOException {
    return Files.readString(attribute).strip().equals("0");
  }
}
