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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;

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
  private final Set<String> withHeaders = new HashSet<>();

  /// By the [#fingerprint] of the span that may begin there.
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
    return locations.getOrDefault(fingerprint(span), List.of());
  }

  /// Scans a segment. Only headers past the end known to the masters name files. Before that end,
  /// there may be spans whose move was not yet committed at the backup.
  ///
  /// @throws ClusterException if a range is unreadable; earlier results are kept
  void scan(OrphanSegment orphan) throws IOException {
    int knownEnd = orphan.segment().endBytes();
    scan(orphan, knownEnd, orphan.sizeBytes());
    scan(orphan, 0, Math.min(knownEnd, orphan.sizeBytes()));
  }

  /// Whether an orphan has a valid header, which shows that it is a segment.
  boolean hasHeader(OrphanSegment orphan) {
    return withHeaders.contains(orphan.id());
  }

  private void scan(OrphanSegment orphan, int from, int end) throws IOException {
    var window = new ScanBuffer(orphan);
    var fullSpans = new FullSpanFinder(window, from, end);
    int offset = Math.ceilDiv(from, FileSpanHeader.ALIGNMENT) * FileSpanHeader.ALIGNMENT;
    while (offset <= end - FileSpanHeader.HEAD_BYTES) {
      fullSpans.advanceTo(offset);
      var head = window.at(offset, FileSpanHeader.HEAD_BYTES);
      int next =
          head.getLong(0) == FileSpanHeader.MAGIC
              ? parseHeader(window, offset, head.getInt(Long.BYTES))
              : 0;

      offset =
          next == 0
              ? window.nextCandidate(offset + FileSpanHeader.ALIGNMENT)
              : Math.ceilDiv(next, FileSpanHeader.ALIGNMENT) * FileSpanHeader.ALIGNMENT;
    }
    fullSpans.advanceTo(end);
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
    withHeaders.add(orphan.id());
    add(header.ownSpan(), location);
    if (offset >= orphan.segment().endBytes() && !header.name().equals(UploadedFileOrPart.NONE)) {
      headers.add(new LocatedHeader(header, location));
    }
    return location.offset() + header.ownSpan().lengthBytes();
  }

  private void add(FileSpan span, SpanLocation location) {
    locations.computeIfAbsent(fingerprint(span), _ -> new ArrayList<>(1)).add(location);
  }

  private static int fingerprint(FileSpan span) {
    return Objects.hash(span.lengthBytes(), span.checksums());
  }

  /// Takes every block for the start of a full span without a header. That includes the blocks that
  /// a header claims, because the next writer overwrites a span that was never committed.
  private final class FullSpanFinder {
    private final ScanBuffer window;
    private final int end;
    private final Map<Integer, Integer> checksumByOffset = new HashMap<>();
    private int next;

    FullSpanFinder(ScanBuffer window, int from, int end) {
      this.window = window;
      this.end = end;
      next = Math.ceilDiv(from, geometry.blockBytes()) * geometry.blockBytes();
    }

    void advanceTo(int offset) throws IOException {
      int spanBytes = FileSpan.maxBytes(geometry);
      for (; next <= Math.min(offset, end - chunkBytes); next += geometry.blockBytes()) {
        checksumByOffset.put(
            next, FileSpanData.checksum(MemorySegment.ofBuffer(window.at(next, chunkBytes))));
        int start = next + chunkBytes - spanBytes;
        if (checksumByOffset.containsKey(start)) {
          var checksums =
              IntStream.iterate(start, at -> at <= next, at -> at + chunkBytes)
                  .mapToObj(checksumByOffset::get)
                  .toList();
          add(new FileSpan(0, start, spanBytes, checksums), new SpanLocation(window.orphan, start));
        }
      }
    }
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
