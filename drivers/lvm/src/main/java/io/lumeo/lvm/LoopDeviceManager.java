package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.DeferredInterrupt;
import org.jspecify.annotations.Nullable;

/// Attaches and detaches the loop devices of inspections.
public final class LoopDeviceManager {
  private LoopDeviceManager() {}

  /// The command that attaches a file or device and prints the path of the loop device.
  ///
  /// @param sectorBytes its logical sector size; null for 512
  public static HostCommand attach(String backing, @Nullable Integer sectorBytes) {
    return sectorBytes == null
        ? HostCommand.of("losetup", "--find", "--show", backing)
        : HostCommand.of(
            "losetup", "--find", "--show", "--sector-size", sectorBytes.toString(), backing);
  }

  /// Detaches all loop devices of a block device, also on an interrupted thread.
  static void detachAll(HostCommandRunner host, String backing) throws StorageException {
    try (var _ = DeferredInterrupt.begin()) {
      var loops =
          host.expectSuccess(
              HostCommand.of(
                  "losetup", "--noheadings", "--output", "NAME", "--associated", backing));
      for (var loop : loops.lines().toList()) {
        host.expectSuccess(HostCommand.of("losetup", "--detach", loop.strip()));
      }
    }
  }
}
