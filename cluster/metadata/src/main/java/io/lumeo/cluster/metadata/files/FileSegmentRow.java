package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// The mutable state of a [FileSegment].
public final class FileSegmentRow {
  public final long id;
  public RedundancyPolicy redundancy;

  public int spanCount;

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

  /// Returns the unreferenced bytes, allowing for a header before each span.
  public long garbageBytes(ExtentGeometry geometry) {
    return Math.max(0, endBytes - liveBytes - (long) spanCount * FileSpan.headerBytes(geometry));
  }

  /// Whether the segment is empty, or its garbage is at least half of its content and at least one
  /// block.
  public boolean isSparse(ExtentGeometry geometry) {
    return spanCount == 0 || garbageBytes(geometry) >= Math.max(liveBytes, geometry.blockBytes());
  }

  public boolean isFull(ExtentGeometry geometry) {
    return geometry.extentBytes() - endBytes < FileSpan.maxBytes(geometry);
  }
}
