package io.lumeo.storage.content;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;

/// A range of a thin volume, and its position in the pool's data. Volumes share data if they map it
/// to the same position.
///
/// @param generation differs for each allocation of the position, and guarantees that the data is
///   never written during that allocation; null if it may be overwritten in place
public record MappedRange(
    long offset,
    long lengthBytes,
    long dataOffset,
    @JsonInclude(NON_NULL) @Nullable Long generation) {
  /// Every data block size is a multiple of this.
  public static final int UNIT_BYTES = 64 << 10;

  /// A range that may be overwritten in place.
  public MappedRange(long offset, long lengthBytes, long dataOffset) {
    this(offset, lengthBytes, dataOffset, null);
  }

  /// The exclusive end offset in the volume.
  public long end() {
    return offset + lengthBytes;
  }
}
