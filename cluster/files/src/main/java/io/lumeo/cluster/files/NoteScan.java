package io.lumeo.cluster.files;

import io.lumeo.cluster.files.LostSegments.Lost;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.files.Span;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Scans orphan segments for [Note]s and possible span starts. Not thread-safe.
final class NoteScan {
  /// Gives the bytes of a chunk.
  interface Reader {
    MemorySegment read(Chunk chunk) throws IOException;
  }

  /// Where a span may begin.
  record Place(Lost lost, int offset) {}

  /// A named header.
  ///
  /// @param place the location of the span that follows it
  record Noted(Note note, Place place) {}

  private final Geometry geometry;
  private final Reader reader;
  private final int chunkBytes;
  private final List<Noted> notes = new ArrayList<>();

  /// By the checksum of the chunk that begins there.
  private final Map<Integer, List<Place>> places = new HashMap<>();

  NoteScan(Geometry geometry, Reader reader) {
    this.geometry = geometry;
    this.reader = reader;
    chunkBytes = Span.chunkBytes(geometry);
  }

  List<Noted> notes() {
    return notes;
  }

  /// Where compaction may have put a span.
  List<Place> placesOf(Span span) {
    return places.getOrDefault(span.checksums().getFirst(), List.of());
  }

  /// Scans the data past the end known to the masters.
  ///
  /// @throws ClusterException if a range is unreadable; earlier results are kept
  void scan(Lost lost) throws IOException {
    var window = new Window(lost);
    int offset = Math.ceilDiv(lost.segment().endBytes(), Note.ALIGNMENT) * Note.ALIGNMENT;
    while (offset <= lost.sizeBytes() - Note.HEAD_BYTES) {
      var head = window.at(offset, Note.HEAD_BYTES);
      int next = head.getLong(0) == Note.MARK ? take(window, offset, head.getInt(Long.BYTES)) : 0;
      if (next == 0 && offset % geometry.blockBytes() == 0) {
        mayBeginFullSpan(window, offset);
      }
      offset =
          next == 0
              ? window.nextCandidate(offset + Note.ALIGNMENT)
              : Math.ceilDiv(next, Note.ALIGNMENT) * Note.ALIGNMENT;
    }
  }

  /// Returns the offset after the header's span, or 0 if there is no valid header.
  private int take(Window window, int offset, int lengthBytes) throws IOException {
    var lost = window.lost;
    if (lengthBytes < 0
        || lengthBytes > Math.min(Span.maxBytes(geometry), lost.sizeBytes() - offset)) {
      return 0;
    }
    var bytes = new byte[lengthBytes];
    window.at(offset, lengthBytes).get(bytes);
    var note = Note.decode(bytes, lost.key(), offset, geometry).orElse(null);
    if (note == null) {
      return 0;
    }
    var place = new Place(lost, offset + lengthBytes);
    if (note.name().equals(FileName.NONE)) {
      add(note.own().checksums().getFirst(), place);
    } else {
      notes.add(new Noted(note, place));
    }
    return place.offset() + note.own().lengthBytes();
  }

  private void mayBeginFullSpan(Window window, int offset) throws IOException {
    if (offset <= window.lost.sizeBytes() - Span.maxBytes(geometry)) {
      var chunk = MemorySegment.ofBuffer(window.at(offset, chunkBytes));
      add(Checksums.ofChunk(chunk), new Place(window.lost, offset));
    }
  }

  private void add(int checksum, Place place) {
    places.computeIfAbsent(checksum, _ -> new ArrayList<>(1)).add(place);
  }

  /// A forward-only buffer around the scan position.
  private final class Window {
    private final Lost lost;
    private ByteBuffer bytes = ByteBuffer.allocate(0);
    private int start;

    Window(Lost lost) {
      this.lost = lost;
    }

    ByteBuffer at(int offset, int lengthBytes) throws IOException {
      if (offset + lengthBytes > start + bytes.limit()) {
        int end = Math.min(lost.sizeBytes(), offset + Math.max(lengthBytes, 4 * chunkBytes));
        var next = ByteBuffer.allocate(end - offset);
        next.put(bytes.position(Math.min(offset - start, bytes.limit())));
        while (next.hasRemaining()) {
          int length = Math.min(chunkBytes, next.remaining());
          var chunk = Chunk.unproved(lost.segment(), offset + next.position(), length);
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
          && bytes.getLong(offset - start) != Note.MARK) {
        offset += Note.ALIGNMENT;
      }
      return offset;
    }
  }
}
