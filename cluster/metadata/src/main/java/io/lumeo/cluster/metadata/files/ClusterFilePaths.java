package io.lumeo.cluster.metadata.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FileVersion;
import java.util.Collections;
import java.util.Comparator;
import java.util.SortedMap;
import java.util.TreeMap;

/// Validation and ordering of file paths, and validation of file metadata.
public final class ClusterFilePaths {
  /// UTF-8 byte order, which differs from `String.compareTo` above U+D7FF.
  static final Comparator<String> ORDER = ClusterFilePaths::compare;

  private ClusterFilePaths() {}

  /// Returns a string that sorts after all paths with `prefix` and before all later paths.
  public static String prefixUpperBound(String prefix) {
    return prefix + Character.MAX_LOW_SURROGATE;
  }

  public static String max(String one, String other) {
    return compare(one, other) >= 0 ? one : other;
  }

  /// Returns the name of a path's top-level directory; empty if it has none.
  static String bucket(String path) {
    return path.substring(0, Math.max(0, path.indexOf('/')));
  }

  static String validate(String path) throws ClusterException {
    if (path.isEmpty() || utf8Length(path) > FileVersion.MAX_PATH_BYTES || path.indexOf(0) >= 0) {
      throw new ClusterException(
          Code.INVALID,
          "invalid path of %2$d bytes: expected 1 to %1$d bytes without NUL characters"
              .formatted(FileVersion.MAX_PATH_BYTES, utf8Length(path)));
    }
    return path;
  }

  static SortedMap<String, String> validate(SortedMap<String, String> metadata)
      throws ClusterException {
    int bytes = 0;
    for (var each : metadata.entrySet()) {
      bytes += utf8Length(each.getKey()) + utf8Length(each.getValue());
    }
    if (bytes > FileVersion.MAX_METADATA_BYTES) {
      throw new ClusterException(
          Code.INVALID,
          ("file metadata of %2$d bytes exceeds the limit of %1$d bytes; store the rest in"
                  + " the file")
              .formatted(FileVersion.MAX_METADATA_BYTES, bytes));
    }
    return Collections.unmodifiableSortedMap(new TreeMap<>(metadata));
  }

  static int utf8Length(String text) {
    return text.getBytes(UTF_8).length;
  }

  private static int compare(String one, String other) {
    int shared = Math.min(one.length(), other.length());
    for (int at = 0; at < shared; at++) {
      if (one.charAt(at) != other.charAt(at)) {
        return rank(one.charAt(at)) - rank(other.charAt(at));
      }
    }
    return one.length() - other.length();
  }

  private static int rank(char unit) {
    return Character.isSurrogate(unit) ? unit + 0x10000 : unit;
  }
}
