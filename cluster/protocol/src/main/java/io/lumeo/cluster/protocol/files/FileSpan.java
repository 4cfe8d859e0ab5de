package io.lumeo.cluster.protocol.files;

import io.lumeo.cluster.protocol.ExtentGeometry;
import java.util.List;

/// A contiguous range of a file and its location in a segment.
///
/// @param checksums the CRC32C of each chunk of [#chunkBytes], computed by the uploader
public record FileSpan(long segment, int offset, int lengthBytes, List<Integer> checksums) {
  /// Returns the maximum span size: 8 MiB in production.
  public static int maxBytes(ExtentGeometry geometry) {
    return Math.min(32, geometry.extentBlocks() / 2) * geometry.blockBytes();
  }

  /// Returns the space before each span that is allowed for the span header, which names the file,
  /// and so is not counted as garbage: 512 bytes in production. 0 means no headers.
  public static int headerBytes(ExtentGeometry geometry) {
    return geometry.blockBytes() / 512;
  }

  /// Returns the size covered by one checksum: 1 MiB in production.
  public static int chunkBytes(ExtentGeometry geometry) {
    return maxBytes(geometry) / 8;
  }
}
