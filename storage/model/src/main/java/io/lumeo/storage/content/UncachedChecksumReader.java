package io.lumeo.storage.content;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Hashes consecutive units of some ranges, which it reads from a device's medium in large
/// requests, whatever the size of the units. Not thread-safe.
///
/// If a request fails, each of its units is read again block by block. So only the units with a bad
/// sector are unreadable, and a pool's error log keeps only the bad blocks.
final class UncachedChecksumReader implements AutoCloseable {

  static final int REQUEST_BYTES = 1 << 20;

  /// Enough to keep a disk busy if the data is scattered in blocks of 64 KiB.
  static final int DEPTH = 4;

  private final BlockDevice device;
  private final ReadAhead<Chunk, StorageException> chunks;
  private final MessageDigest digest = Sha256.newDigest();
  private @Nullable Chunk current;

  /// The result of one request.
  private static final class Chunk {
    final VolumeRange range;
    final byte[] data;
    boolean isReadable;

    Chunk(VolumeRange range) {
      this.range = range;
      data = new byte[(int) range.lengthBytes()];
    }
  }

  UncachedChecksumReader(BlockDevice device, List<VolumeRange> ranges) {
    this.device = device;
    chunks =
        new ReadAhead<>(
            DataChecksums.units(ranges, REQUEST_BYTES),
            DEPTH,
            range -> read(device, range),
            StorageException.class);
  }

  /// Returns the checksum of the next unit, or [DataChecksums#UNREADABLE].
  String checksum(VolumeRange unit) throws StorageException {
    digest.reset();
    boolean isReadable = true;
    for (long at = unit.offset(); at < unit.end(); ) {
      var chunk = current == null ? chunks.next() : current;
      long end = Math.min(unit.end(), chunk.range.end());
      if (chunk.isReadable) {
        digest.update(chunk.data, (int) (at - chunk.range.offset()), (int) (end - at));
      } else {
        isReadable &= hashByBlock(at, end);
      }
      current = end < chunk.range.end() ? chunk : null;
      at = end;
    }
    return isReadable ? HexFormat.of().formatHex(digest.digest()) : DataChecksums.UNREADABLE;
  }

  @Override
  public void close() {
    chunks.close();
  }

  /// Returns whether all blocks are readable. It continues after a bad one, so that the pool learns
  /// which of the others are good.
  private boolean hashByBlock(long begin, long end) throws StorageException {
    long blockBytes = device.preferredBlockBytes();
    boolean isReadable = true;
    for (long at = begin; at < end; ) {
      var block =
          read(device, new VolumeRange(at, Math.min(end - at, blockBytes - at % blockBytes)));
      digest.update(block.data);
      isReadable &= block.isReadable;
      at = block.range.end();
    }
    return isReadable;
  }

  private static Chunk read(BlockDevice device, VolumeRange range) throws StorageException {
    var chunk = new Chunk(range);
    try {
      device.readUncached(range.offset(), MemorySegment.ofArray(chunk.data));
      chunk.isReadable = true;
    } catch (StorageException unusable) {
      throw unusable;
    } catch (IOException _) {
      // An error of the medium is a result, which becomes the unit's checksum.
    }
    return chunk;
  }
}
