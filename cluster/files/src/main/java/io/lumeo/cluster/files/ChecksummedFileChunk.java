package io.lumeo.cluster.files;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// The part of a span that one checksum covers, and therefore the unit of reading.
///
/// @param position the byte offset in the file
/// @param offset the byte offset in the segment
/// @param checksum null for bytes outside any span, which only the datanodes verify
record ChecksummedFileChunk(
    long position, FileSegment segment, int offset, int lengthBytes, @Nullable Integer checksum) {
  /// The chunks of all spans of a page, in order.
  static List<ChecksummedFileChunk> of(ClusterFileRequest.SpanPage page, ExtentGeometry geometry) {
    var chunks = new ArrayList<ChecksummedFileChunk>();
    long position = page.position();
    for (var span : page.spans()) {
      chunks.addAll(of(page, span, position, geometry));
      position += span.lengthBytes();
    }
    return chunks;
  }

  static List<ChecksummedFileChunk> of(
      ClusterFileRequest.SpanPage page, FileSpan span, long position, ExtentGeometry geometry) {
    var segment =
        page.segments().stream().filter(it -> it.id() == span.segment()).findAny().orElseThrow();
    return of(segment, span, position, geometry);
  }

  static List<ChecksummedFileChunk> of(
      FileSegment segment, FileSpan span, long position, ExtentGeometry geometry) {
    int chunkBytes = FileSpan.chunkBytes(geometry);
    var chunks = new ArrayList<ChecksummedFileChunk>();
    for (int checksum : span.checksums()) {
      int skipped = chunks.size() * chunkBytes;
      int length = Math.min(chunkBytes, span.lengthBytes() - skipped);
      chunks.add(
          new ChecksummedFileChunk(
              position + skipped, segment, span.offset() + skipped, length, checksum));
    }
    return chunks;
  }

  static ChecksummedFileChunk unverified(FileSegment segment, int offset, int lengthBytes) {
    return new ChecksummedFileChunk(offset, segment, offset, lengthBytes, null);
  }

  /// The position after its last byte.
  long end() {
    return position + lengthBytes;
  }

  /// Returns the bytes if they are those of this chunk, and releases them otherwise.
  CompletableFuture<Optional<Payload>> verify(Payload bytes, FileClientContext context) {
    return context.compute(
        lengthBytes,
        () -> {
          if (matches(bytes.segment())) {
            return Optional.of(bytes);
          }
          bytes.release();
          return Optional.empty();
        });
  }

  private boolean matches(MemorySegment bytes) {
    return bytes.byteSize() == lengthBytes
        && (checksum == null || FileSpanData.checksum(bytes) == checksum);
  }
}
