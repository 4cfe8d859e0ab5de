package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// A data device that fills a pool's new blocks itself, as in copy offload. It thereby learns that
/// nothing refers to a block yet, and where a copy comes from. Blocks over an external origin are
/// written as on any device.
public interface ProvisioningDevice extends BlockDevice {
  /// The origin of a block that was a hole.
  long ZEROES = -1;

  /// Gives data block `block` the content of data block `origin`, or [#ZEROES], with `source`
  /// written over it at `offset` bytes from its start. If this fails, the block is not mapped.
  void provision(long block, long origin, long offset, MemorySegment source) throws IOException;
}
