package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.files.Redundancy;
import io.lumeo.cluster.protocol.files.Segment;
import io.lumeo.cluster.protocol.files.Span;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A [Segment], with the spans in it that something refers to.
public final class SegmentRow {
  public final long id;
  public final Redundancy redundancy;

  /// Ascending by offset; they do not overlap.
  public final List<SpanRow> spans = new ArrayList<>();

  /// Never goes back, so bytes that were once committed are never written again.
  public int endBytes;

  public int liveBytes;

  /// When it was made, or last got a span.
  public Instant writtenAt;

  public @Nullable Instant sealedAt;

  public SegmentRow(long id, Redundancy redundancy, Instant writtenAt) {
    this.id = id;
    this.redundancy = redundancy;
    this.writtenAt = writtenAt;
  }

  public String volume() {
    return Segment.volume(id);
  }

  /// The index of the first span that ends after `offset`.
  public int indexAt(int offset) {
    int low = 0;
    for (int high = spans.size(); low < high; ) {
      int middle = (low + high) >>> 1;
      if (spans.get(middle).end() > offset) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /// The span that begins at `offset`.
  public @Nullable SpanRow spanAt(int offset) {
    int index = indexAt(offset);
    return index < spans.size() && spans.get(index).offset == offset ? spans.get(index) : null;
  }

  /// Leaves room for a note before each span.
  public long garbageBytes(Geometry geometry) {
    return Math.max(0, endBytes - liveBytes - (long) spans.size() * Span.noteBytes(geometry));
  }

  /// Whether it is empty, or at least half of it and a block are garbage.
  public boolean isSparse(Geometry geometry) {
    return spans.isEmpty() || garbageBytes(geometry) >= Math.max(liveBytes, geometry.blockBytes());
  }

  public boolean isFull(Geometry geometry) {
    return geometry.extentBytes() - endBytes < Span.maxBytes(geometry);
  }
}
