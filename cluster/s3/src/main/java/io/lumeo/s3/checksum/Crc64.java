package io.lumeo.s3.checksum;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// CRC-64/NVME, which the AWS command line sends by default. Eight bytes a step ("slicing by 8").
final class Crc64 implements java.util.zip.Checksum {
  /// Reflected.
  static final long POLYNOMIAL = 0x9A6C9329AC4BC9B5L;

  /// `TABLES[n][b]` is the remainder of byte `b` followed by `n` zero bytes.
  private static final long[][] TABLES = tables();

  private long remainder = -1;

  @Override
  public void update(int octet) {
    remainder = TABLES[0][(int) (remainder ^ octet) & 0xFF] ^ (remainder >>> Byte.SIZE);
  }

  @Override
  public void update(byte[] bytes, int from, int lengthBytes) {
    var input = ByteBuffer.wrap(bytes, from, lengthBytes).order(ByteOrder.LITTLE_ENDIAN);
    while (input.remaining() >= Long.BYTES) {
      long word = remainder ^ input.getLong();
      long next = 0;
      for (int zeros = Long.BYTES - 1; zeros >= 0; zeros--) {
        next ^= TABLES[zeros][(int) word & 0xFF];
        word >>>= Byte.SIZE;
      }
      remainder = next;
    }
    while (input.hasRemaining()) {
      update(input.get());
    }
  }

  @Override
  public long getValue() {
    return ~remainder;
  }

  @Override
  public void reset() {
    remainder = -1;
  }

  private static long[][] tables() {
    var tables = new long[Long.BYTES][256];
    for (int octet = 0; octet < 256; octet++) {
      long value = octet;
      for (var table : tables) {
        for (int bit = 0; bit < Byte.SIZE; bit++) {
          value = (value >>> 1) ^ ((value & 1) * POLYNOMIAL);
        }
        table[octet] = value;
      }
    }
    return tables;
  }
}
