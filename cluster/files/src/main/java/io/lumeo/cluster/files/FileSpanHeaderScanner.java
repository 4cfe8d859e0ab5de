package io.lumeo.cluster.files;

import io.lumeo.cluster.files.OrphanSegmentFinder.OrphanSegment;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.FileSpan;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Scans orphan segments for [FileSpanHeader]s and possible span starts. Not thread-safe.
final class FileSpanHeaderScanner {
  /// Gives the bytes of a chunk.
  interface ChunkReader {
    MemorySegment read(ChecksummedFileChunk chunk) throws IOException;
  }

  /// Where a span may begin.
  record SpanLocation(OrphanSegment orphan, int offset) {}

  /// A named header.
  ///
  /// @param location the location of the span that follows it
  record LocatedHeader(FileSpanHeader header, SpanLocation location) {}

  private final ExtentGeometry geometry;
  private final ChunkReader reader;
  private final int chunkBytes;
  private final List<LocatedHeader> headers = new ArrayList<>();

  /// By the checksum of the chunk that begins there.
  private final Map<Integer, List<SpanLocation>> locations = new HashMap<>();

  FileSpanHeaderScanner(ExtentGeometry geometry, ChunkReader reader) {
    this.geometry = geometry;
    this.reader = reader;
    chunkBytes = FileSpan.chunkBytes(geometry);
  }

  List<LocatedHeader> headers() {
    return headers;
  }

  /// Where compaction may have put a span.
  List<SpanLocation> locationsOf(FileSpan span) {
    return locations.getOrDefault(span.checksums().getFirst(), List.of());
  }

  /// Scans the data past the end known to the masters.
  ///
  /// @throws ClusterException if a range is unreadable; earlier results are kept
  void scan(OrphanSegment orphan) throws IOException {
    var window = new ScanBuffer(orphan);
    int offset =
        Math.ceilDiv(orphan.segment().endBytes(), FileSpanHeader.ALIGNMENT)
            * FileSpanHeader.ALIGNMENT;
    while (offset <= orphan.sizeBytes() - FileSpanHeader.HEAD_BYTES) {
      var head = window.at(offset, FileSpanHeader.HEAD_BYTES);
      int next =
          head.getLong(0) == FileSpanHeader.MAGIC
              ? parseHeader(window, offset, head.getInt(Long.BYTES))
              : 0;
      if (next == 0 && offset % geometry.blockBytes() == 0) {
        addFullSpanCandidate(window, offset);
      }
      offset =
          next == 0
              ? window.nextCandidate(offset + FileSpanHeader.ALIGNMENT)
              : Math.ceilDiv(next, FileSpanHeader.ALIGNMENT) * FileSpanHeader.ALIGNMENT;
    }
  }

  /// Returns the offset after the header's span, or 0 if there is no valid header.
  private int parseHeader(ScanBuffer window, int offset, int lengthBytes) throws IOException {
    var orphan = window.orphan;
    if (lengthBytes < 0
        || lengthBytes > Math.min(FileSpan.maxBytes(geometry), orphan.sizeBytes() - offset)) {
      return 0;
    }
    var bytes = new byte[lengthBytes];
    window.at(offset, lengthBytes).get(bytes);
    var header = FileSpanHeader.decode(bytes, orphan.key(), offset, geometry).orElse(null);
    if (header == null) {
      return 0;
    }
    var location = new SpanLocation(orphan, offset + lengthBytes);
    if (header.name().equals(UploadedFileOrPart.NONE)) {
      add(header.ownSpan().checksums().getFirst(), location);
    } else {
      headers.add(new LocatedHeader(header, location));
    }
    return location.offset() + header.ownSpan().lengthBytes();
  }

  private void addFullSpanCandidate(ScanBuffer window, int offset) throws IOException {
    if (offset <= window.orphan.sizeBytes() - FileSpan.maxBytes(geometry)) {
      var chunk = MemorySegment.ofBuffer(window.at(offset, chunkBytes));
      add(FileSpanChecksums.ofChunk(chunk), new SpanLocation(window.orphan, offset));
    }
  }

  private void add(int checksum, SpanLocation location) {
    locations.computeIfAbsent(checksum, _ -> new ArrayList<>(1)).add(location);
  }

  /// A forward-only buffer around the scan position.
  private final class ScanBuffer {
    private final OrphanSegment orphan;
    private ByteBuffer bytes = ByteBuffer.allocate(0);
    private int start;

    ScanBuffer(OrphanSegment orphan) {
      this.orphan = orphan;
    }

    ByteBuffer at(int offset, int lengthBytes) throws IOException {
      if (offset + lengthBytes > start + bytes.limit()) {
        int end = Math.min(orphan.sizeBytes(), offset + Math.max(lengthBytes, 4 * chunkBytes));
        var next = ByteBuffer.allocate(end - offset);
        next.put(bytes.position(Math.min(offset - start, bytes.limit())));
        while (next.hasRemaining()) {
          int length = Math.min(chunkBytes, next.remaining());
          var chunk =
              ChecksummedFileChunk.unverified(orphan.segment(), offset + next.position(), length);
          next.put(reader.read(chunk).asByteBuffer());
        }
        bytes = next;
        start = offset;
      }
      return bytes.slice(offset - start, lengthBytes);
    }

    /// The next offset that has the magic number, starts a block, or is not yet buffered.
    int nextCandidate(int from) {
      int offset = from;
      while (offset % geometry.blockBytes() != 0
          && offset + Long.BYTES <= start + bytes.limit()
          && bytes.getLong(offset - start) != FileSpanHeader.MAGIC) {
        offset += FileSpanHeader.ALIGNMENT;
      }
      return offset;
    }
  }
}
