package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.MemoryDevice;
import io.lumeo.thin.blocks.BlockBufferPool;
import java.io.Closeable;
import java.io.IOException;

/// One block of an external origin, read before a partial first write takes its locks.
///
/// @param offset the start of the block in the origin, in bytes
/// @param content in memory, or in a temporary file if the block is larger than a buffer
record StagedOriginBlock(BlockDevice origin, long offset, BlockDevice content)
    implements Closeable {
  /// Reads a block. The caller holds no lock and no permit.
  static StagedOriginBlock read(ThinPool pool, ThinDeviceId device, BlockDevice origin, long offset)
      throws IOException {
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
