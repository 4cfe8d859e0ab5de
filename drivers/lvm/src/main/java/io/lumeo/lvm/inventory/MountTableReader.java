package io.lumeo.lvm.inventory;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.filesystem.MountTable;
import io.lumeo.lvm.HostCommandRunner;

/// Reads the [MountTable] of an LVM host.
final class MountTableReader {
  private MountTableReader() {}

  static MountTable read(HostCommandRunner host) throws StorageException {
    var result = host.run(MountTable.COMMAND);
    boolean hasNoMounts = result.exitCode() == 1 && result.stdout().isBlank();
    if (!result.succeeded() && !hasNoMounts) {
      throw host.toFailure(MountTable.COMMAND, result);
    }
    try {
      return MountTable.parse(result.stdout());
    } catch (InvalidJsonException e) {
      throw new StorageException.CommandFailed(
          "%s (on %s)".formatted(e.getMessage(), host.host()), e);
    }
  }
}
