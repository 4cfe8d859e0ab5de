package io.lumeo.cluster.files;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.FileSpan;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/// The bytes of a span, with all that its writer must know about them. The event loop therefore
/// never reads them.
///
/// @param bytes at most [FileSpan#maxBytes]; the writer that takes the span releases them
/// @param checksums see [FileSpan#checksums]
/// @param needsHeader false if the span is full and cannot be mistaken for a [FileSpanHeader]
public record FileSpanData(Payload bytes, List<Integer> checksums, boolean needsHeader) {
  /// Computes the checksums and searches for the header's magic number, in one pass.
  public static FileSpanData of(Payload bytes, ExtentGeometry geometry) {
    int chunkBytes = FileSpan.chunkBytes(geometry);
    var checksums = new ArrayList<Integer>();
    boolean needsHeader = bytes.byteSize() < FileSpan.maxBytes(geometry);
    for (long at = 0; at < bytes.byteSize(); at += chunkBytes) {
      var chunk = bytes.segment().asSlice(at, Math.min(chunkBytes, bytes.byteSize() - at));
      checksums.add(checksum(chunk));
      needsHeader = needsHeader || FileSpanHeader.containsMagic(chunk);
    }
    return new FileSpanData(bytes, checksums, needsHeader);
  }

  /// Returns the checksum of one chunk.
  static int checksum(MemorySegment chunk) {
    var crc = new CRC32C();
    crc.update(chunk.asByteBuffer());
    return (int) crc.getValue();
  }

  int lengthBytes() {
    return (int) bytes.byteSize();
  }
}
