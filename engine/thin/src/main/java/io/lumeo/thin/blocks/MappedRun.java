package io.lumeo.thin.blocks;

import io.lumeo.thin.metadata.BlockMapping;
import java.lang.foreign.MemorySegment;
import java.util.List;

/// The bytes `[offset, end)` of a thin device, which are contiguous on the data device.
///
/// @param dataOffset [BlockMapping#HOLE] if they are unmapped
/// @param isStale whether a crash may have left their checksums wrong
public record MappedRun(long offset, long end, long dataOffset, boolean isStale) {
  public boolean isHole() {
    return dataOffset == BlockMapping.HOLE;
  }

  /// Returns its part of a buffer that starts at `bufferOffset` of the thin device.
  public MemorySegment partOf(MemorySegment buffer, long bufferOffset) {
    return buffer.asSlice(offset - bufferOffset, end - offset);
  }

  /// Adds it to a list, or extends the last run there.
  public void appendTo(List<MappedRun> runs) {
    if (!runs.isEmpty() && runs.getLast().isFollowedBy(this)) {
      var previous = runs.removeLast();
      runs.add(new MappedRun(previous.offset, end, previous.dataOffset, isStale));
    } else {
      runs.add(this);
    }
  }

  private boolean isFollowedBy(MappedRun next) {
    return end == next.offset
        && isHole() == next.isHole()
        && isStale == next.isStale
        && (isHole() || dataOffset + end - offset == next.dataOffset);
  }
}
