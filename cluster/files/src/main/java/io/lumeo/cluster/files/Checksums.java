package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.files.Span;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/// Computes the checksums of a [Span], which the uploader stores and readers verify.
final class Checksums {
  private Checksums() {}

  static List<Integer> of(MemorySegment bytes, Geometry geometry) {
    int chunkBytes = Span.chunkBytes(geometry);
    var checksums = new ArrayList<Integer>();
    for (long at = 0; at < bytes.byteSize(); at += chunkBytes) {
      checksums.add(ofChunk(bytes.asSlice(at, Math.min(chunkBytes, bytes.byteSize() - at))));
    }
    return checksums;
  }

  static int ofChunk(MemorySegment bytes) {
    var crc = new CRC32C();
    crc.update(bytes.asByteBuffer());
    return (int) crc.getValue();
  }
}
