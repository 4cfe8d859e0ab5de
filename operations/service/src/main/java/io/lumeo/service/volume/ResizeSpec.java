package io.lumeo.service.volume;

import io.lumeo.service.SizeChange;
import org.jspecify.annotations.Nullable;

/// A request to resize a volume.
///
/// @param size null to only grow the file system to the size of the volume
/// @param growFileSystem null to grow it if the system can see one
/// @param resume whether the current size completes an interrupted extension, by growing the file
///   system
public record ResizeSpec(
    @Nullable SizeChange size,
    Direction direction,
    @Nullable Boolean growFileSystem,
    boolean resume) {
  /// Which way the size may change.
  public enum Direction {
    GROW,
    SHRINK,
    EITHER
  }
}
