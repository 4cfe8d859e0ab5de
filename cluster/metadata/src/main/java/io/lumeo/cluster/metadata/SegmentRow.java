package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.Redundancy;
import io.lumeo.cluster.protocol.Segment;
import io.lumeo.cluster.protocol.Span;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A [Segment], with the spans in it that something refers to.
final class SegmentRow {
  final long id;
  final Redundancy redundancy;

  /// Ascending by offset; they do not overlap.
  final List<SpanRow> spans = new ArrayList<>();

  /// Never goes back, so bytes that were once committed are never written again.
  int endBytes;

  int liveBytes;

  /// When it was made, or last got a span.
  Instant writtenAt;

  @Nullable Instant sealedAt;

  SegmentRow(long id, Redundancy redundancy, Instant writtenAt) {
    this.id = id;
    this.redundancy = redundancy;
    this.writtenAt = writtenAt;
  }

  String volume() {
    return Segment.volume(id);
  }

  /// The index of the first span that ends after `offset`.
  int indexAt(int offset) {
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
  @Nullable SpanRow spanAt(int offset) {
    int index = indexAt(offset);
    return index < spans.size() && spans.get(index).offset == offset ? spans.get(index) : null;
  }

  /// Leaves room for a note before each span.
  long garbageBytes(Geometry geometry) {
    return Math.max(0, endBytes - liveBytes - (long) spans.size() * Span.noteBytes(geometry));
  }

  /// Whether it is empty, or at least half of it and a block are garbage.
  boolean isSparse(Geometry geometry) {
    return spans.isEmpty() || garbageBytes(geometry) >= Math.max(liveBytes, geometry.blockBytes());
  }

  boolean isFull(Geometry geometry) {
    return geometry.extentBytes() - endBytes < Span.maxBytes(geometry);
  }
}
