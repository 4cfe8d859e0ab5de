package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.files.FileSpan;
import java.util.Arrays;
import java.util.List;

/// The mutable state of a [FileSpan], shared by versions, parts and pending uploads. Compaction
/// updates its location for all of them.
public final class FileSpanRow {
  public final int lengthBytes;
  public final int[] checksums;
  public FileSegmentRow segment;
  public int offset;
  int refCount;

  public FileSpanRow(FileSegmentRow segment, int offset, int lengthBytes, int[] checksums) {
    this.segment = segment;
    this.offset = offset;
    this.lengthBytes = lengthBytes;
    this.checksums = checksums;
  }

  static long totalBytes(List<FileSpanRow> spans) {
    return spans.stream().mapToLong(span -> span.lengthBytes).sum();
  }

  int end() {
    return offset + lengthBytes;
  }

  long memoryBytes() {
    return 60 + 4L * checksums.length;
  }

  public FileSpan view() {
    return new FileSpan(segment.id, offset, lengthBytes, Arrays.stream(checksums).boxed().toList());
  }
}
