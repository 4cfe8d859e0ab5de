package io.lumeo.helper;

import io.lumeo.commands.HostCommand;
import io.lumeo.filesystem.FileSystemFreeze;
import io.lumeo.filesystem.MountTable;
import io.lumeo.filesystem.SysfsBlockDevice;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Restricts the helper to freezing file systems that are stacked on the logical volume of which
/// the same command takes a snapshot.
final class FreezeValidator {
  private FreezeValidator() {}

  /// @param command one that [CommandAllowlist] allows
  static boolean allows(HostCommand command) throws IOException {
    var arguments = command.arguments();
    for (int i = 0; i < arguments.size(); i++) {
      if (arguments.get(i).equals(FileSystemFreeze.SCRIPT)
          && !isOn(arguments.get(i + 2), Path.of("/dev", arguments.getLast()))) {
        return false;
      }
    }
    return true;
  }

  private static boolean isOn(String mountPoint, Path volume) throws IOException {
    var table = MountTable.read();
    var source =
        table
            .at(mountPoint)
            .filter(mount -> table.of("none", List.of(mount.source())).contains(mount))
            .map(mount -> Path.of(mount.source()))
            .filter(path -> path.startsWith("/dev"));
    return source.isPresent()
        && CryptsetupValidator.isLvmVolume(Path.of("/sys/dev/block"), volume)
        && SysfsBlockDevice.of(source.get()).isStackedOn(SysfsBlockDevice.of(volume));
  }
}
