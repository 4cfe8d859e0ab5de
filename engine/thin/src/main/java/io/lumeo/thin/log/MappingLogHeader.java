package io.lumeo.thin.log;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.UUID;

/// The first sector of a [MappingLog]. A write of one sector is atomic.
///
/// @param cacheId the [MappingLogStore#cacheId] of the process that wrote it
/// @param metadataVersion the [MappingLogStore#metadataVersion], or [#CHANGING]
/// @param committed the last commit that is known to be durable
/// @param pending the commit that is being written; otherwise `committed`
public record MappingLogHeader(
    UUID cacheId, long metadataVersion, LoggedCommit committed, LoggedCommit pending) {
  public static final int BYTES = BlockDevice.SECTOR_BYTES;

  /// The metadata version while the pool itself writes metadata.
  public static final long CHANGING = Long.MIN_VALUE;

  /// `LumeoML1`. A sector with nothing else marks a log that must not be replayed.
  private static final long MAGIC = 0x4c75_6d65_6f4d_4c31L;

  /// Identifies a commit, and its place in the log.
  ///
  /// @param superblock a hash of the commit's superblock
  /// @param position that of the first change that the commit lacks
  public record LoggedCommit(UUID superblock, long position) {
    /// Omits the checksum, which is set only when the block is written.
    public static UUID hash(MemorySegment superblock) {
      return UUID.nameUUIDFromBytes(
          superblock.asSlice(Integer.BYTES, BYTES - Integer.BYTES).toArray(ValueLayout.JAVA_BYTE));
    }

    public static UUID hash(BlockDevice metadata) throws IOException {
      return hash(MemorySegment.ofArray(firstSector(metadata)));
    }
  }

  public static boolean isInUse(BlockDevice file) throws IOException {
    return file.sizeBytes() >= BYTES && !Arrays.equals(firstSector(file), new byte[BYTES]);
  }

  public static void markUnused(BlockDevice file) throws IOException {
    erase(file);
    file.flush();
  }

  public static void erase(BlockDevice file) throws IOException {
    file.write(0, MemorySegment.ofArray(new byte[BYTES]));
  }

  public static void markInvalid(BlockDevice file) throws IOException {
    file.write(0, MemorySegment.ofBuffer(ByteBuffer.allocate(BYTES).putLong(0, MAGIC)));
  }

  public static MappingLogHeader read(BlockDevice file) throws IOException {
    var in = ByteBuffer.wrap(firstSector(file));
    if (in.getLong() != MAGIC
        || in.getInt(BYTES - Integer.BYTES) != MappingLogRecord.checksum(in)) {
      throw new StorageException.Damaged("a commit has failed, or the log's header is damaged");
    }
    return new MappingLogHeader(
        uuid(in),
        in.getLong(),
        new LoggedCommit(uuid(in), in.getLong()),
        new LoggedCommit(uuid(in), in.getLong()));
  }

  public void write(BlockDevice file) throws IOException {
    var out = ByteBuffer.allocate(BYTES).putLong(MAGIC);
    put(out, cacheId).putLong(metadataVersion);
    put(out, committed.superblock).putLong(committed.position);
    put(out, pending.superblock).putLong(pending.position);
    out.putInt(BYTES - Integer.BYTES, MappingLogRecord.checksum(out));
    file.write(0, MemorySegment.ofBuffer(out.clear()));
  }

  private static byte[] firstSector(BlockDevice device) throws IOException {
    var bytes = new byte[BYTES];
    device.read(0, MemorySegment.ofArray(bytes));
    return bytes;
  }

  private static UUID uuid(ByteBuffer in) {
    return new UUID(in.getLong(), in.getLong());
  }

  private static ByteBuffer put(ByteBuffer out, UUID value) {
    return out.putLong(value.getMostSignificantBits()).putLong(value.getLeastSignificantBits());
  }
}
