package io.lumeo.nbd.server;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.aio.NativeBuffer;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.nbd.protocol.NbdReplyChunkLayout;
import java.io.IOException;
import java.util.Arrays;

/// The data and hole runs within the range of one READ.
///
/// Holes shorter than 4 KiB are treated as data, because a separate chunk would save little.
final class SparseReadMap {
  private static final int MIN_HOLE_BYTES = 4096;

  private final long offset;
  private final int lengthBytes;
  private long[] ends = new long[8]; // where each run ends; runs alternate, the first is data
  private int runs;

  private SparseReadMap(long offset, int lengthBytes) {
    this.offset = offset;
    this.lengthBytes = lengthBytes;
  }

  /// Maps a range. If the extent query fails, the range is treated as data, and the read reports
  /// any error.
  static SparseReadMap of(BlockDevice device, long offset, int lengthBytes) {
    var map = new SparseReadMap(offset, lengthBytes);
    try {
      device.extents(offset, lengthBytes, map::add);
    } catch (IOException | RuntimeException | Error _) {
      map.runs = 0;
    }
    map.closeAt(offset + lengthBytes);
    return map;
  }

  boolean hasHoles() {
    return runs > 1;
  }

  /// Returns an upper bound on the size of the structured reply. With holes it is smaller than the
  /// range.
  int replyBytes() {
    long bytes = 0;
    for (int run = 0; run < runs; run += 2) {
      bytes += ends[run] - start(run);
    }
    return (int) bytes + runs * NbdReplyChunkLayout.HOLE_BYTES;
  }

  /// Reads the data and builds the complete structured reply, including hole chunks. Returns its
  /// length.
  int read(BlockDevice device, long cookie, NativeBuffer buffer) throws IOException {
    int at = 0;
    for (int run = 0; run < runs; run++) {
      long from = start(run);
      int bytes = (int) (ends[run] - from);
      int flags = ends[run] == offset + lengthBytes ? NbdProtocol.CHUNK_FLAG_DONE : 0;
      if (bytes == 0) {
        continue;
      }
      if (isHole(run)) {
        NbdReplyChunkLayout.writeHole(buffer.segment(), at, flags, cookie, from, bytes);
        at += NbdReplyChunkLayout.HOLE_BYTES;
      } else {
        device.read(from, buffer.slice(at + NbdReplyChunkLayout.DATA_PREFIX_BYTES, bytes));
        NbdReplyChunkLayout.writeDataPrefix(buffer.segment(), at, flags, cookie, from, bytes);
        at += NbdReplyChunkLayout.DATA_PREFIX_BYTES + bytes;
      }
    }
    return at;
  }

  private boolean add(long from, long bytes, ExtentState state) {
    boolean hole = state.readsAsZeroes() && bytes >= MIN_HOLE_BYTES;
    boolean sameRun = runs > 0 && isHole(runs - 1) == hole;
    if (sameRun) {
      ends[runs - 1] = from + bytes;
    } else {
      if (runs == 0 && hole) {
        append(from); // no data before the first hole
      }
      append(from + bytes);
    }
    return true;
  }

  /// Treats any unreported tail of the range as data.
  private void closeAt(long end) {
    if (runs == 0) {
      append(end);
    } else if (ends[runs - 1] < end) {
      if (isHole(runs - 1)) {
        append(end);
      } else {
        ends[runs - 1] = end;
      }
    }
  }

  private void append(long end) {
    if (runs == ends.length) {
      ends = Arrays.copyOf(ends, 2 * runs);
    }
    ends[runs++] = end;
  }

  private long start(int run) {
    return run == 0 ? offset : ends[run - 1];
  }

  private static boolean isHole(int run) {
    return run % 2 == 1;
  }
}
