package io.lumeo.block;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// What loop devices show, as the kernel tells it under `/sys/dev/block`.
final class LoopDevice {
  private static final Path BLOCK_DEVICES = Path.of("/sys/dev/block");
  private static final Path DISKS = Path.of("/sys/block");

  private LoopDevice() {}

  /// The file that is shown from its beginning to its end by a loop device; empty for every other
  /// device, and for a loop device that shows a part of a file, where others may have the rest.
  static Optional<Path> wholeFile(DeviceNumber number) throws IOException {
    return wholeFile(BLOCK_DEVICES, number);
  }

  static Optional<Path> wholeFile(Path blockDevices, DeviceNumber number) throws IOException {
    var loop = blockDevices.resolve(number.toString()).resolve("loop");
    try {
      return isZero(loop.resolve("offset")) && isZero(loop.resolve("sizelimit"))
          ? Optional.of(Path.of(line(loop.resolve("backing_file"))))
          : Optional.empty();
    } catch (NoSuchFileException _) {
      return Optional.empty(); // no loop device, or one that shows nothing
    }
  }

  /// The loop devices that show `file` or a part of it, such as `/dev/loop0`.
  static List<Path> showing(Path file) throws IOException {
    return showing(DISKS, file);
  }

  static List<Path> showing(Path disks, Path file) throws IOException {
    var shown = file.toRealPath().toString();
    var found = new ArrayList<Path>();
    try (var devices = Files.newDirectoryStream(disks, "loop*")) {
      for (var device : devices) {
        if (backingFile(device).filter(shown::equals).isPresent()) {
          found.add(Path.of("/dev").resolve(device.getFileName()));
        }
      }
    } catch (NoSuchFileException _) {
      return List.of(); // this process is not shown any devices
    }
    return found;
  }

  private static Optional<String> backingFile(Path device) {
    try {
      return Optional.of(line(device.resolve("loop/backing_file")));
    } catch (IOException _) {
      // It shows nothing, is being detached (ENODEV), or its file has a name that ours cannot have.
      return Optional.empty();
    }
  }

  /// Without the newline that the kernel adds; a name may end in whitespace of its own.
  private static String line(Path attribute) throws IOException {
    var text = Files.readString(attribute);
    return text.endsWith("\n") ? text.substring(0, text.length() - 1) : text;
  }

  private static boolean isZero(Path attribute) throws IOException {
    return Files.readString(attribute).strip().equals("0");
  }
}
