package io.lumeo.cluster.files;

import java.util.SortedMap;
import java.util.TreeMap;

/// The file or part that uploaded data belongs to.
///
/// @param upload the multipart upload id, or 0
/// @param part the part number; otherwise 0, or -1 if the span [was moved][#asMoved]
record UploadedFileOrPart(String path, SortedMap<String, String> metadata, long upload, int part) {
  /// The target of a span that does not end a file or part.
  static final UploadedFileOrPart NONE = new UploadedFileOrPart("", new TreeMap<>(), 0, 0);

  private static final int MOVED = -1;

  /// Marks the target as copied by compaction, so its path may be long outdated.
  UploadedFileOrPart asMoved() {
    return upload == 0 ? new UploadedFileOrPart(path, metadata, 0, MOVED) : this;
  }

  boolean isMoved() {
    return part == MOVED;
  }
}
