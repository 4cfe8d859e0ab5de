package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.MemoryDevice;
import io.lumeo.thin.blocks.BlockBufferPool;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Reads the holes of a pool's devices, and knows which of them wait for their external origins. An
/// origin is another disk and may hang, so callers hold no lock and no permit. Thread-safe.
final class OriginReader {
  /// No disk that works takes so long.
  static final Duration STALL_TIME = Duration.ofSeconds(10);

  private final PoolClock clock;
  private final Map<Thread, PendingRead> pending = new ConcurrentHashMap<>();

  private record PendingRead(ThinDeviceId device, long startNanos) {}

  OriginReader(PoolClock clock) {
    this.clock = clock;
  }

  /// Reads an unmapped range: from the external origin up to its end, otherwise zeroes.
  void readHole(
      ThinDeviceId device, @Nullable BlockDevice origin, long offset, MemorySegment target)
      throws IOException {
    long covered =
        origin == null ? 0 : Math.clamp(origin.sizeBytes() - offset, 0, target.byteSize());
    if (origin != null && covered > 0) {
      pending.put(Thread.currentThread(), new PendingRead(device, clock.nanoTime()));
      try {
        origin.read(offset, target.asSlice(0, covered));
      } finally {
        pending.remove(Thread.currentThread());
      }
    }
    target.asSlice(covered).fill((byte) 0);
  }

  /// Returns the devices with a read that has taken longer than [#STALL_TIME].
  Set<ThinDeviceId> stalled() {
    long now = clock.nanoTime();
    return pending.values().stream()
        .filter(read -> now - read.startNanos() > STALL_TIME.toNanos())
        .map(PendingRead::device)
        .collect(Collectors.toSet());
  }

  /// One block of an external origin, read before a partial first write takes its locks.
  ///
  /// @param offset the start of the block in the origin, in bytes
  /// @param content in memory, or in a temporary file if the block is larger than a buffer
  record StagedOriginBlock(BlockDevice origin, long offset, BlockDevice content)
      implements Closeable {
    /// Reads a block. The caller holds no lock and no permit.
    static StagedOriginBlock read(
        ThinPool pool, ThinDeviceId device, BlockDevice origin, long offset) throws IOException {
      long blockBytes = pool.dataBlockBytes();
      var content =
          blockBytes <= BlockBufferPool.MAX_BYTES
              ? new MemoryDevice(blockBytes)
              : FileDevice.createTemporary(blockBytes);
      var buffer = pool.buffers.acquire();
      try {
        for (long at = 0; at < blockBytes; at += buffer.byteSize()) {
          var piece = buffer.asSlice(0, Math.min(buffer.byteSize(), blockBytes - at));
          pool.origins.readHole(device, origin, offset + at, piece);
          content.write(at, piece);
        }
        return new StagedOriginBlock(origin, offset, content);
      } catch (IOException | RuntimeException | Error e) {
        try (content) {
          throw e;
        }
      } finally {
        pool.buffers.release(buffer);
      }
    }

    @Override
    public void close() throws IOException {
      content.close();
    }
  }
}
