package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// A data device that initializes a pool's new blocks itself, as in copy offload. It thus knows
/// that a block is not yet referenced, and the source of each copy. Blocks backed by an external
/// origin use ordinary writes.
public interface BlockInitializingDevice extends BlockDevice {
  /// The origin of a block that was a hole.
  long ZEROES = -1;

  /// Initializes data block `block` from data block `origin`, or with [#ZEROES], and overlays
  /// `source` at `offset` bytes into it.
  ///
  /// @throws IOException if the block cannot be written; the pool then does not map it
  void provision(long block, long origin, long offset, MemorySegment source) throws IOException;
}
