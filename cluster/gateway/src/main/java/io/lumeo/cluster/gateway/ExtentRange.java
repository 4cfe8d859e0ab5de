package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ExtentGeometry;
import java.util.ArrayList;
import java.util.List;

/// The part of a range of a volume that lies in one extent.
///
/// @param offset bytes within the extent
/// @param skippedBytes how much of the range lies before it
record ExtentRange(int slot, long offset, long lengthBytes, long skippedBytes) {
  /// Splits a range at extent boundaries and into parts of at most `maxBlocks`.
  static List<ExtentRange> split(
      ExtentGeometry geometry, long offset, long lengthBytes, int maxBlocks) {
    var pieces = new ArrayList<ExtentRange>(1);
    long maxBytes = (long) maxBlocks * geometry.blockBytes();
    for (long done = 0; done < lengthBytes; ) {
      long within = (offset + done) % geometry.extentBytes();
      long length = Math.min(lengthBytes - done, geometry.extentBytes() - within);
      if (length > maxBytes) {
        length = maxBytes - within % geometry.blockBytes();
      }
      pieces.add(
          new ExtentRange((int) ((offset + done) / geometry.extentBytes()), within, length, done));
      done += length;
    }
    return pieces;
  }

  boolean overlaps(ExtentRange other) {
    return offset < other.offset + other.lengthBytes && other.offset < offset + lengthBytes;
  }
}
