package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.FileSpan;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/// Computes the checksums of a [FileSpan], which the uploader stores and readers verify.
final class FileSpanChecksums {
  private FileSpanChecksums() {}

  static List<Integer> of(MemorySegment bytes, ExtentGeometry geometry) {
    int chunkBytes = FileSpan.chunkBytes(geometry);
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
