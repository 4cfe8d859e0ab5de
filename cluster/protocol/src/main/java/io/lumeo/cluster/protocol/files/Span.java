package io.lumeo.cluster.protocol.files;

import io.lumeo.cluster.protocol.Geometry;
import java.util.List;

/// Consecutive bytes of a file, and where they are in a segment.
///
/// @param checksums the CRC32C of each chunk of [#chunkBytes], as the uploader computed them
public record Span(long segment, int offset, int lengthBytes, List<Integer> checksums) {
  /// The most that a span has: 8 MiB in a real cluster.
  public static int maxBytes(Geometry geometry) {
    return Math.min(32, geometry.extentBlocks() / 2) * geometry.blockBytes();
  }

  /// How much before each span is not counted as garbage, because the writer's note of whose bytes
  /// they are stands there: 512 bytes in a real cluster. With 0 there are no notes.
  public static int noteBytes(Geometry geometry) {
    return geometry.blockBytes() / 512;
  }

  /// What one checksum covers: 1 MiB in a real cluster.
  public static int chunkBytes(Geometry geometry) {
    return maxBytes(geometry) / 8;
  }
}
