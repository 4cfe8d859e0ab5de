package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.files.Segment;
import io.lumeo.cluster.protocol.files.Span;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The part of a span that one checksum covers, and therefore the unit of reading.
///
/// @param position the byte offset in the file
/// @param offset the byte offset in the segment
/// @param checksum null for bytes outside any span, which only the datanodes verify
record Chunk(
    long position, Segment segment, int offset, int lengthBytes, @Nullable Integer checksum) {
  /// The chunks of all spans of a page, in order.
  static List<Chunk> of(FileRequest.Located page, Geometry geometry) {
    var chunks = new ArrayList<Chunk>();
    long position = page.position();
    for (var span : page.spans()) {
      chunks.addAll(of(page, span, position, geometry));
      position += span.lengthBytes();
    }
    return chunks;
  }

  static List<Chunk> of(FileRequest.Located page, Span span, long position, Geometry geometry) {
    var segment =
        page.segments().stream().filter(it -> it.id() == span.segment()).findAny().orElseThrow();
    return of(segment, span, position, geometry);
  }

  static List<Chunk> of(Segment segment, Span span, long position, Geometry geometry) {
    int chunkBytes = Span.chunkBytes(geometry);
    var chunks = new ArrayList<Chunk>();
    for (int checksum : span.checksums()) {
      int skipped = chunks.size() * chunkBytes;
      int length = Math.min(chunkBytes, span.lengthBytes() - skipped);
      chunks.add(new Chunk(position + skipped, segment, span.offset() + skipped, length, checksum));
    }
    return chunks;
  }

  static Chunk unproved(Segment segment, int offset, int lengthBytes) {
    return new Chunk(offset, segment, offset, lengthBytes, null);
  }

  /// The position after its last byte.
  long end() {
    return position + lengthBytes;
  }

  boolean matches(MemorySegment bytes) {
    return bytes.byteSize() == lengthBytes
        && (checksum == null || Checksums.ofChunk(bytes) == checksum);
  }
}
