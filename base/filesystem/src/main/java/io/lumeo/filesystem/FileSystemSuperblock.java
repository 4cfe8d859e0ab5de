package io.lumeo.filesystem;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;
import java.util.OptionalLong;

/// Reads the type and the size of a file system from an ext or XFS superblock.
///
/// @param bytes the first [#BYTES]
public record FileSystemSuperblock(ByteBuffer bytes) {
  /// The length of the start of a device that contains either superblock.
  public static final int BYTES = 2048;

  /// `struct ext4_super_block`, little-endian: the block count in two halves (the upper only with
  /// feature `64bit`), and the block size.
  private static final int EXT = 1024;

  private static final int EXT_BLOCKS = EXT + 4;
  private static final int EXT_BLOCKS_UPPER = EXT + 0x150;
  private static final int EXT_LOG_BLOCK_KIB = EXT + 24;
  private static final int EXT_MAGIC = EXT + 56;
  private static final int EXT_INCOMPATIBLE = EXT + 96;
  private static final int EXT_JOURNAL_DEVICE = 0x8;
  private static final int EXT_64BIT = 0x80;

  /// `struct xfs_dsb`, big-endian: magic number, block size and data block count.
  private static final int XFS_MAGIC = 0;

  private static final int XFS_BLOCK_BYTES = 4;
  private static final int XFS_BLOCKS = 8;

  /// Returns the file system size in bytes; empty if it is neither ext nor XFS.
  public OptionalLong sizeBytes() {
    return xfsSize().isPresent() ? xfsSize() : extSize();
  }

  /// Returns the file system size in bytes; empty if the superblock is not of that type.
  public OptionalLong sizeBytes(String type) {
    return type.equals("xfs") ? xfsSize() : extSize();
  }

  /// Returns the type that mounts it: `xfs`, or `ext4`, which also reads ext2 and ext3.
  public Optional<String> driver() {
    if (xfsSize().isPresent()) {
      return Optional.of("xfs");
    }
    int features = bytes.duplicate().order(ByteOrder.LITTLE_ENDIAN).getInt(EXT_INCOMPATIBLE);
    return Optional.of("ext4")
        .filter(_ -> extSize().isPresent() && (features & EXT_JOURNAL_DEVICE) == 0);
  }

  private OptionalLong extSize() {
    var block = bytes.duplicate().order(ByteOrder.LITTLE_ENDIAN);
    int logBlockKib = block.getInt(EXT_LOG_BLOCK_KIB);
    if (block.getShort(EXT_MAGIC) != (short) 0xEF53 || logBlockKib < 0 || logBlockKib > 6) {
      return OptionalLong.empty();
    }
    boolean isLarge = (block.getInt(EXT_INCOMPATIBLE) & EXT_64BIT) != 0;
    long upper = isLarge ? Integer.toUnsignedLong(block.getInt(EXT_BLOCKS_UPPER)) : 0;
    long blocks = (upper << 32) | Integer.toUnsignedLong(block.getInt(EXT_BLOCKS));
    return OptionalLong.of(blocks << (10 + logBlockKib));
  }

  private OptionalLong xfsSize() {
    var block = bytes.duplicate().order(ByteOrder.BIG_ENDIAN);
    return block.getInt(XFS_MAGIC) == 0x58465342 // XFSB
        ? OptionalLong.of(block.getLong(XFS_BLOCKS) * block.getInt(XFS_BLOCK_BYTES))
        : OptionalLong.empty();
  }
}
