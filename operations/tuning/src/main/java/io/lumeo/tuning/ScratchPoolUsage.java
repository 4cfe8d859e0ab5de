package io.lumeo.tuning;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.HostCommandRunner;
import java.util.regex.Pattern;

/// The exact data and metadata usage of a scratch pool, from the kernel.
record ScratchPoolUsage(long dataBytes, long metadataBytes) {
  private static final int METADATA_BLOCK_BYTES = 4096;
  private static final Pattern STATUS =
      Pattern.compile("thin-pool \\d+ (\\d{1,15})/\\d+ (\\d{1,15})/\\d+ ");

  static ScratchPoolUsage read(HostCommandRunner host, ScratchVolume pool, long chunkBytes)
      throws StorageException {
    var command = HostCommand.of("dmsetup", "status", pool.poolDevice());
    var found = STATUS.matcher(host.expectSuccess(command));
    if (!found.find()) {
      throw new StorageException.CommandFailed(
          "the kernel on %s did not report the usage of pool %s"
              .formatted(host.host(), pool.fullName()));
    }
    return new ScratchPoolUsage(
        Long.parseLong(found.group(2)) * chunkBytes,
        Long.parseLong(found.group(1)) * METADATA_BLOCK_BYTES);
  }
}
