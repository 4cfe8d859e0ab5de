package io.lumeo.cluster.files;

import java.util.SortedMap;
import java.util.TreeMap;

/// What uploaded bytes are meant to become: a file, or a part of one.
///
/// @param upload the id of the upload in parts, or 0
/// @param part its number in that
record FileName(String path, SortedMap<String, String> metadata, long upload, int part) {
  /// Of bytes that do not end a file or part.
  static final FileName NONE = new FileName("", new TreeMap<>(), 0, 0);
}
