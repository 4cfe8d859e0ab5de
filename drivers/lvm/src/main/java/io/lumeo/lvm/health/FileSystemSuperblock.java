package io.lumeo.lvm.health;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.storage.StorageSystemException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/// Reads the file system size from an ext or XFS superblock.
///
/// @param bytes the first [#BYTES]
record FileSystemSuperblock(ByteBuffer bytes) {
  static final int BYTES = 2048;
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  /// `struct ext4_super_block`, little-endian: the block count in two halves (the upper only with
  /// feature `64bit`), and the block size.
  private static final int EXT = 1024;

  private static final int EXT_BLOCKS = EXT + 4;
  private static final int EXT_BLOCKS_UPPER = EXT + 0x150;
  private static final int EXT_LOG_BLOCK_KIB = EXT + 24;
  private static final int EXT_MAGIC = EXT + 56;
  private static final int EXT_INCOMPATIBLE = EXT + 96;
  private static final int EXT_64BIT = 0x80;

  /// `struct xfs_dsb`, big-endian: magic number, block size and data block count.
  private static final int XFS_MAGIC = 0;

  private static final int XFS_BLOCK_BYTES = 4;
  private static final int XFS_BLOCKS = 8;

  /// Reads several devices with one process. If one fails, all are rejected, as device content
  /// could imitate the next header.
  static Map<String, FileSystemSuperblock> read(HostCommandRunner host, List<String> devices)
      throws StorageSystemException {
    try {
      var result = host.run(command(devices));
      return result.succeeded() ? parse(result.stdout(), devices) : Map.of();
    } catch (StorageSystemException.CommandFailed noHead) {
      return Map.of();
    }
  }

  static HostCommand command(List<String> devices) {
    var arguments = new ArrayList<>(List.of("head", "-v", "-c", String.valueOf(BYTES), "--"));
    arguments.addAll(devices);
    return HostCommand.of(arguments).withTimeout(DEADLINE).withBinaryOutput();
  }

  /// Parses `head -v`: a header line precedes each, with a line feed between them.
  static Map<String, FileSystemSuperblock> parse(String output, List<String> devices) {
    var found = new HashMap<String, FileSystemSuperblock>();
    int at = 0;
    for (var device : devices) {
      var title = "%s==> %s <==\n".formatted(at == 0 ? "" : "\n", device);
      int begin = at + title.length();
      if (!output.startsWith(title, at) || output.length() < begin + BYTES) {
        return Map.of();
      }
      at = begin + BYTES;
      found.put(device, new FileSystemSuperblock(ISO_8859_1.encode(output.substring(begin, at))));
    }
    return found;
  }

  /// Returns the file system size in bytes; empty if the superblock is not of that type.
  OptionalLong sizeBytes(String type) {
    return type.equals("xfs") ? xfsSize() : extSize();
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
