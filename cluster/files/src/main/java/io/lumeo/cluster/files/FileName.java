package io.lumeo.cluster.files;

import java.util.SortedMap;
import java.util.TreeMap;

/// What uploaded bytes are meant to become: a file, or a part of one.
///
/// @param upload the id of the upload in parts, or 0
/// @param part its number in that; without one 0, or -1 if it [is moved][#moved]
record FileName(String path, SortedMap<String, String> metadata, long upload, int part) {
  /// Of bytes that do not end a file or part.
  static final FileName NONE = new FileName("", new TreeMap<>(), 0, 0);

  private static final int MOVED = -1;

  /// As compaction carries it along: the file may have had another name for long.
  FileName moved() {
    return upload == 0 ? new FileName(path, metadata, 0, MOVED) : this;
  }

  boolean isMoved() {
    return part == MOVED;
  }
}
