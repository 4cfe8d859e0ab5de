package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The mutable state of a [FileSegment], with its referenced spans.
public final class FileSegmentRow {
  public final long id;
  public RedundancyPolicy redundancy;

  /// Sorted by offset and non-overlapping.
  public final List<FileSpanRow> spans = new ArrayList<>();

  /// Never decreases, so committed data is never overwritten.
  public int endBytes;

  public int liveBytes;

  /// This segment's part of [FileMetadataTables#garbageBytes].
  long indexedGarbageBytes;

  /// The time of creation or of the last added span.
  public Instant writtenAt;

  public @Nullable Instant sealedAt;

  public FileSegmentRow(long id, RedundancyPolicy redundancy, Instant writtenAt) {
    this.id = id;
    this.redundancy = redundancy;
    this.writtenAt = writtenAt;
  }

  public String volume() {
    return FileSegment.volume(id);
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
  public @Nullable FileSpanRow spanAt(int offset) {
    int index = indexAt(offset);
    return index < spans.size() && spans.get(index).offset == offset ? spans.get(index) : null;
  }

  /// Returns the unreferenced bytes, allowing for a header before each span.
  public long garbageBytes(ExtentGeometry geometry) {
    return Math.max(0, endBytes - liveBytes - (long) spans.size() * FileSpan.headerBytes(geometry));
  }

  /// Whether the segment is empty, or its garbage is at least half of its content and at least one
  /// block.
  public boolean isSparse(ExtentGeometry geometry) {
    return spans.isEmpty() || garbageBytes(geometry) >= Math.max(liveBytes, geometry.blockBytes());
  }

  public boolean isFull(ExtentGeometry geometry) {
    return geometry.extentBytes() - endBytes < FileSpan.maxBytes(geometry);
  }
}
