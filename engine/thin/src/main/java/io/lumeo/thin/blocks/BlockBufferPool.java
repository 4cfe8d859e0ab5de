package io.lumeo.thin.blocks;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.ArrayBlockingQueue;

/// A pool of native buffers for copying and zeroing data blocks. Each buffer holds one data block,
/// up to 1 MiB. Thread-safe.
public final class BlockBufferPool {
  /// The size of the largest buffer.
  public static final long MAX_BYTES = 1 << 20;

  private static final long MAX_IDLE_BYTES = 16 << 20;
  private static final long ALIGNMENT = 4096;

  private final long bytes;
  private final ArrayBlockingQueue<MemorySegment> idle;

  public BlockBufferPool(long dataBlockBytes) {
    this.bytes = Math.min(dataBlockBytes, MAX_BYTES);
    this.idle = new ArrayBlockingQueue<>((int) (MAX_IDLE_BYTES / bytes));
  }

  /// Returns a buffer with undefined content. Return it with [#release].
  public MemorySegment acquire() {
    var buffer = idle.poll();
    return buffer != null ? buffer : Arena.ofAuto().allocate(bytes, ALIGNMENT);
  }

  /// Makes a buffer available again.
  public void release(MemorySegment buffer) {
    // Excess buffers are left to the garbage collector.
    var _ = idle.offer(buffer);
  }
}
