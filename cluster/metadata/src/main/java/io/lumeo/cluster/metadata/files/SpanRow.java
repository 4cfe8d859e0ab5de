package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.files.Span;
import java.util.Arrays;
import java.util.List;

/// The mutable state of a [Span], shared by versions, parts and pending uploads. Compaction updates
/// its location for all of them.
public final class SpanRow {
  public final int lengthBytes;
  public final int[] checksums;
  public SegmentRow segment;
  public int offset;
  int referrers;

  public SpanRow(SegmentRow segment, int offset, int lengthBytes, int[] checksums) {
    this.segment = segment;
    this.offset = offset;
    this.lengthBytes = lengthBytes;
    this.checksums = checksums;
  }

  static long bytesOf(List<SpanRow> spans) {
    return spans.stream().mapToLong(span -> span.lengthBytes).sum();
  }

  int end() {
    return offset + lengthBytes;
  }

  long memoryBytes() {
    return 60 + 4L * checksums.length;
  }

  public Span view() {
    return new Span(segment.id, offset, lengthBytes, Arrays.stream(checksums).boxed().toList());
  }
}
