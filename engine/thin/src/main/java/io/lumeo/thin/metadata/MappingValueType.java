package io.lumeo.thin.metadata;

import io.lumeo.persistentdata.BTreeValueType;
import io.lumeo.persistentdata.DiskSpaceMap;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/// The value type of mapping trees. A data block has one reference per leaf that maps it. Adjacent
/// blocks are counted in one step, because data written together is usually contiguous.
public final class MappingValueType implements BTreeValueType {
  private static final ValueLayout.OfLong U64 =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

  private final DiskSpaceMap dataMap;

  public MappingValueType(DiskSpaceMap dataMap) {
    this.dataMap = dataMap;
  }

  @Override
  public int sizeBytes() {
    return Long.BYTES;
  }

  @Override
  public void increment(MemorySegment values, long offset, int count) throws IOException {
    forEachRun(values, offset, count, dataMap::increment);
  }

  @Override
  public void decrement(MemorySegment values, long offset, int count) throws IOException {
    forEachRun(values, offset, count, dataMap::decrement);
  }

  @Override
  public void markWereShared(MemorySegment values, long offset, int count) throws IOException {
    forEachRun(values, offset, count, dataMap::markWereShared);
  }

  private interface RangeAction {
    void apply(long begin, long end) throws IOException;
  }

  private static void forEachRun(MemorySegment values, long offset, int count, RangeAction action)
      throws IOException {
    long begin = -1;
    long end = -1;
    for (int i = 0; i < count; i++) {
      long block = BlockMapping.dataBlock(values.get(U64, offset + 8L * i));
      if (block == end) {
        end++;
        continue;
      }
      if (begin >= 0) {
        action.apply(begin, end);
      }
      begin = block;
      end = block + 1;
    }
    if (begin >= 0) {
      action.apply(begin, end);
    }
  }
}
