package io.lumeo.filesystem;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The active swap files and devices of this host. None of them is accessed.
public record SwapAreas(List<String> paths, MountTable mounts) {
  /// Reads `/proc/swaps`, which a kernel without swap lacks.
  public static SwapAreas read() throws IOException {
    var file = Path.of("/proc/swaps");
    var text =
        Files.exists(file) ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8) : "";
    return new SwapAreas(
        text.lines().skip(1).map(line -> MountTable.unescape(line.split("\\s", 2)[0])).toList(),
        MountTable.read());
  }

  /// Those whose data is stored on a device, also through partitions, mapped devices or loop
  /// devices.
  ///
  /// @param mountPoints of the device, including those that a sandbox hides from this process
  /// @throws IOException if a device disappears
  public List<String> on(SysfsBlockDevice base, List<String> mountPoints) throws IOException {
    var found = new ArrayList<String>();
    for (var path : paths) {
      if (isOn(path, base, mountPoints)) {
        found.add(path);
      }
    }
    return found;
  }

  private boolean isOn(String path, SysfsBlockDevice base, List<String> mountPoints)
      throws IOException {
    var file = path;
    if (path.startsWith("/dev/")) {
      var device = SysfsBlockDevice.of(Path.of(path));
      if (isStacked(device, base)) {
        return true;
      }
      file = device.backingFile().orElse(path);
    }
    var mount = mounts.containing(file).orElse(null);
    if (mount == null) {
      return false;
    }
    for (var mountPoint : mountPoints) {
      if (file.startsWith(mountPoint + "/") && mountPoint.length() >= mount.target().length()) {
        return true;
      }
    }
    return isStacked(new SysfsBlockDevice(Path.of("/sys/dev/block", mount.device())), base);
  }

  private static boolean isStacked(SysfsBlockDevice device, SysfsBlockDevice base)
      throws IOException {
    return Files.exists(device.directory()) && device.isStackedOn(base);
  }
}
