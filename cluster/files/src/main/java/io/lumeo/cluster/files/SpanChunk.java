package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The part of a span that one checksum covers, and therefore the unit of reading.
///
/// @param position the byte offset in the file
/// @param offset the byte offset in the segment
/// @param checksum null for bytes outside any span, which only the datanodes verify
record SpanChunk(
    long position, FileSegment segment, int offset, int lengthBytes, @Nullable Integer checksum) {
  /// The chunks of all spans of a page, in order.
  static List<SpanChunk> of(FileRequest.SpanPage page, ExtentGeometry geometry) {
    var chunks = new ArrayList<SpanChunk>();
    long position = page.position();
    for (var span : page.spans()) {
      chunks.addAll(of(page, span, position, geometry));
      position += span.lengthBytes();
    }
    return chunks;
  }

  static List<SpanChunk> of(
      FileRequest.SpanPage page, FileSpan span, long position, ExtentGeometry geometry) {
    var segment =
        page.segments().stream().filter(it -> it.id() == span.segment()).findAny().orElseThrow();
    return of(segment, span, position, geometry);
  }

  static List<SpanChunk> of(
      FileSegment segment, FileSpan span, long position, ExtentGeometry geometry) {
    int chunkBytes = FileSpan.chunkBytes(geometry);
    var chunks = new ArrayList<SpanChunk>();
    for (int checksum : span.checksums()) {
      int skipped = chunks.size() * chunkBytes;
      int length = Math.min(chunkBytes, span.lengthBytes() - skipped);
      chunks.add(
          new SpanChunk(position + skipped, segment, span.offset() + skipped, length, checksum));
    }
    return chunks;
  }

  static SpanChunk unverified(FileSegment segment, int offset, int lengthBytes) {
    return new SpanChunk(offset, segment, offset, lengthBytes, null);
  }

  /// The position after its last byte.
  long end() {
    return position + lengthBytes;
  }

  boolean matches(MemorySegment bytes) {
    return bytes.byteSize() == lengthBytes
        && (checksum == null || SpanChecksums.ofChunk(bytes) == checksum);
  }
}
