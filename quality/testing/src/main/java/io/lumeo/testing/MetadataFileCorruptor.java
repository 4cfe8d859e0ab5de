package io.lumeo.testing;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/// Corrupts the metadata file of a closed thin pool or edits its superblock. It uses minimal
/// knowledge of the format, independent of production code. Offsets are in bytes.
public record MetadataFileCorruptor(Path path) {
  /// The superblock offset of the flags, whose lowest bit is needs-check.
  public static final int FLAGS = 4;

  /// The superblock offset of the version.
  public static final int VERSION = 40;

  /// The superblock offset of the snapshot clock.
  public static final int SNAPSHOT_TIME = 44;

  /// The superblock offset of the incompatible feature flags.
  public static final int INCOMPATIBLE_FEATURES = 360;

  private static final int BLOCK_BYTES = 4096;
  private static final int SUPERBLOCK_SALT = 160774;
  private static final int MAPPING_ROOT = 320;
  private static final int MAX_ENTRIES = 20;
  private static final int KEYS = 32;

  /// Changes a field of the superblock, and its checksum with it, as the kernel would.
  public void setInSuperblock(int offset, int value) throws IOException {
    var content = content(0);
    var superblock = littleEndian(content).putInt(offset, value);
    var checksum = new CRC32C();
    checksum.update(content, 4, BLOCK_BYTES - 4);
    // The kernel's CRC-32C begins with all ones and does not invert the result.
    superblock.putInt(0, ~(int) checksum.getValue() ^ SUPERBLOCK_SALT);
    try (var file = new RandomAccessFile(path.toFile(), "rw")) {
      file.write(content);
    }
  }

  /// Changes one byte without updating any checksum.
  public void damage(long offset) throws IOException {
    try (var file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(offset);
      int value = file.read();
      file.seek(offset);
      file.write(~value);
    }
  }

  /// Returns the root block of the first device's mapping tree, which is its only leaf while the
  /// tree is small.
  public long firstLeaf() throws IOException {
    var devices = block(block(0).getLong(MAPPING_ROOT));
    return devices.getLong(KEYS + Long.BYTES * devices.getInt(MAX_ENTRIES));
  }

  /// Damages the leaf that [#firstLeaf] finds, in the middle of its entries.
  public void damageFirstLeaf() throws IOException {
    damage(firstLeaf() * BLOCK_BYTES + BLOCK_BYTES / 2);
  }

  private ByteBuffer block(long number) throws IOException {
    return littleEndian(content(number));
  }

  private static ByteBuffer littleEndian(byte[] content) {
    return ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
  }

  private byte[] content(long block) throws IOException {
    try (var file = new RandomAccessFile(path.toFile(), "r")) {
      var content = new byte[BLOCK_BYTES];
      file.seek(block * BLOCK_BYTES);
      file.readFully(content);
      return content;
    }
  }
}
