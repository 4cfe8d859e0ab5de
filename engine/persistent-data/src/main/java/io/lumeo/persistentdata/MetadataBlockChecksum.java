package io.lumeo.persistentdata;

import static io.lumeo.persistentdata.LittleEndian.U32;
import static io.lumeo.persistentdata.LittleEndian.U64;
import static io.lumeo.persistentdata.MetadataBlockHeader.BLOCK_NUMBER;
import static io.lumeo.persistentdata.MetadataBlockHeader.CHECKSUM;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Remedy;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Computes the checksum of a metadata block before a write and verifies it after a read.
///
/// The checksum is CRC-32C over bytes 4..4095, starting from all ones and *without* the usual final
/// inversion, XOR the salt of the block's [kind][MetadataBlockKind] (Linux,
/// `drivers/md/persistent-data/dm-block-manager.c`). Thread-safe.
public final class MetadataBlockChecksum {
  /// The first byte that the checksum covers.
  private static final int CHECKED = CHECKSUM + Integer.BYTES;

  private MetadataBlockChecksum() {}

  /// Writes the block's own number and its checksum into its header.
  public static void seal(MemorySegment block, long blockNumber, MetadataBlockKind kind) {
    block.set(U64, BLOCK_NUMBER, blockNumber);
    block.set(U32, CHECKSUM, crc(block) ^ kind.salt());
  }

  /// Verifies a block read from `blockNumber`.
  ///
  /// @throws StorageException.Damaged if the checksum, kind or block number does not match
  public static void verify(MemorySegment block, long blockNumber, MetadataBlockKind kind)
      throws StorageException.Damaged {
    verify(block.toArray(ValueLayout.JAVA_BYTE), blockNumber, kind);
  }

  static void verify(byte[] block, long blockNumber, MetadataBlockKind kind)
      throws StorageException.Damaged {
    var crc = new CRC32C();
    crc.update(block, CHECKED, TransactionManager.BLOCK_BYTES - CHECKED);
    int stored = LittleEndian.getInt(block, CHECKSUM);
    int expected = ~(int) crc.getValue() ^ kind.salt();
    if (stored != expected) {
      var found = kindOf(MemorySegment.ofArray(block));
      throw new StorageException.Damaged(
          found == null
              ? "metadata block %d is damaged: checksum mismatch (stored %08x, computed %08x)"
                  .formatted(blockNumber, stored, expected)
              : "metadata block %d is %s, expected %s".formatted(blockNumber, found, kind),
          Remedy.manual("check the metadata"));
    }
    long number = MetadataBlockHeader.blockNumber(block);
    if (number != blockNumber) {
      throw new StorageException.Damaged(
          "metadata block %d has the content of block %d (misdirected write)"
              .formatted(blockNumber, number),
          Remedy.manual("check the metadata"));
    }
  }

  /// Returns the checksum in a block's header without verifying it.
  public static int stored(MemorySegment block) {
    return block.get(U32, CHECKSUM);
  }

  /// Identifies a block's kind by the salt in its checksum; null if no kind matches. Repair uses
  /// this to find unreferenced nodes.
  public static @Nullable MetadataBlockKind kindOf(MemorySegment block) {
    int salt = stored(block) ^ crc(block);
    for (var kind : MetadataBlockKind.values()) {
      if (kind.salt() == salt) {
        return kind;
      }
    }
    return null;
  }

  private static int crc(MemorySegment block) {
    var crc = new CRC32C();
    crc.update(block.asSlice(CHECKED, TransactionManager.BLOCK_BYTES - CHECKED).asByteBuffer());
    return ~(int) crc.getValue();
  }
}
