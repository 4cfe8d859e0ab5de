package io.lumeo.cluster.files;

import java.util.SortedMap;
import java.util.TreeMap;

/// The file or part that uploaded data belongs to.
///
/// @param upload the multipart upload id, or 0
/// @param part the part number; otherwise 0, or -1 if the span [was moved][#moved]
record FileName(String path, SortedMap<String, String> metadata, long upload, int part) {
  /// The target of a span that does not end a file or part.
  static final FileName NONE = new FileName("", new TreeMap<>(), 0, 0);

  private static final int MOVED = -1;

  /// Marks the target as copied by compaction, so its path may be long outdated.
  FileName moved() {
    return upload == 0 ? new FileName(path, metadata, 0, MOVED) : this;
  }

  boolean isMoved() {
    return part == MOVED;
  }
}
