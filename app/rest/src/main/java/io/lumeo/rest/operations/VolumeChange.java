package io.lumeo.rest.operations;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What to change of a volume or snapshot: one thing at a time, as each is a plan of its own.
///
/// @param name a new name
/// @param sizeBytes a new size. Of a classic snapshot it is that of its store
/// @param growFileSystem whether the file system grows with it; if it is not said, it does where
///   the system sees one
/// @param shrink must be true for a smaller size: what lies beyond it is lost
/// @param tags all the tags it is to have, beside those that Lumeo itself keeps there
/// @param quotaBytes the most it may take of its pool; 0 for no limit
public record VolumeChange(
    @Nullable String name,
    @Nullable Long sizeBytes,
    @Nullable Boolean growFileSystem,
    @Nullable Boolean shrink,
    @Nullable List<String> tags,
    @Nullable Long quotaBytes) {
  public VolumeChange {
    if (Stream.of(name == null, sizeBytes == null, tags == null, quotaBytes == null)
            .filter(none -> !none)
            .count()
        != 1) {
      throw new IllegalArgumentException(
          "one thing is changed at a time: name, sizeBytes, tags or quotaBytes");
    }
  }
}
