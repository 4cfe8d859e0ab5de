package io.lumeo.block;

import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/// The XOR of a CRC32C and a CRC32, for data that may contain its own CRC. Not thread-safe.
///
/// One CRC cannot tell the versions of a record that ends with that CRC: all have the same. The
/// superblock of ext4 and the control file of PostgreSQL are such records.
public final class CombinedCrc implements Checksum {
  private final CRC32C castagnoli = new CRC32C();
  private final CRC32 ieee = new CRC32();

  /// Starts with no data.
  public CombinedCrc() {}

  @Override
  public void update(int value) {
    castagnoli.update(value);
    ieee.update(value);
  }

  @Override
  public void update(byte[] bytes, int offset, int length) {
    castagnoli.update(bytes, offset, length);
    ieee.update(bytes, offset, length);
  }

  @Override
  public void update(ByteBuffer bytes) {
    int start = bytes.position();
    castagnoli.update(bytes);
    ieee.update(bytes.position(start));
  }

  @Override
  public long getValue() {
    return castagnoli.getValue() ^ ieee.getValue();
  }

  @Override
  public void reset() {
    castagnoli.reset();
    ieee.reset();
  }
}
