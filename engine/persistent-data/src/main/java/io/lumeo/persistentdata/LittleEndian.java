package io.lumeo.persistentdata;

import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// Numbers as the format writes them: little endian, aligned to nothing.
///
/// The layouts describe structures and read them from segments. Frames are plain byte arrays: a
/// segment would be one more object between the cache and the bytes, and one more cache miss on
/// every level of every look-up.
final class LittleEndian {
  static final ValueLayout.OfInt U32 =
      ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
  static final ValueLayout.OfLong U64 =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private LittleEndian() {}

  static int getInt(byte[] bytes, int offset) {
    return (int) INT.get(bytes, offset);
  }

  static void setInt(byte[] bytes, int offset, int value) {
    INT.set(bytes, offset, value);
  }

  static long getLong(byte[] bytes, int offset) {
    return (long) LONG.get(bytes, offset);
  }

  /// Many in one copy: a loop over them is quick even before it is compiled well.
  static long[] getLongs(byte[] bytes, int offset, int count) {
    var longs = new long[count];
    ByteBuffer.wrap(bytes)
        .position(offset)
        .order(ByteOrder.LITTLE_ENDIAN)
        .asLongBuffer()
        .get(longs);
    return longs;
  }

  static void setLong(byte[] bytes, int offset, long value) {
    LONG.set(bytes, offset, value);
  }
}
