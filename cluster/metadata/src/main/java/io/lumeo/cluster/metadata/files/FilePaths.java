package io.lumeo.cluster.metadata.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FileVersion;
import java.util.Collections;
import java.util.Comparator;
import java.util.SortedMap;
import java.util.TreeMap;

/// What the paths and the metadata of files may be, and how paths are ordered.
public final class FilePaths {
  /// As their UTF-8 is, which `String.compareTo` is not beyond U+D7FF.
  static final Comparator<String> ORDER = FilePaths::compare;

  private FilePaths() {}

  /// Comes after all paths that begin with `prefix`, and before all later ones.
  public static String beyond(String prefix) {
    return prefix + Character.MAX_LOW_SURROGATE;
  }

  public static String later(String one, String other) {
    return compare(one, other) >= 0 ? one : other;
  }

  static String checked(String path) throws ClusterException {
    if (path.isEmpty() || bytesOf(path) > FileVersion.MAX_PATH_BYTES || path.indexOf(0) >= 0) {
      throw new ClusterException(
          Code.INVALID,
          "a path has 1 to %d bytes and no NUL, and this one has %d; choose another"
              .formatted(FileVersion.MAX_PATH_BYTES, bytesOf(path)));
    }
    return path;
  }

  static SortedMap<String, String> checked(SortedMap<String, String> metadata)
      throws ClusterException {
    int bytes = 0;
    for (var each : metadata.entrySet()) {
      bytes += bytesOf(each.getKey()) + bytesOf(each.getValue());
    }
    if (bytes > FileVersion.MAX_METADATA_BYTES) {
      throw new ClusterException(
          Code.INVALID,
          "the metadata of a file has at most %d bytes, not %d; put the rest into the file"
              .formatted(FileVersion.MAX_METADATA_BYTES, bytes));
    }
    return Collections.unmodifiableSortedMap(new TreeMap<>(metadata));
  }

  static int bytesOf(String text) {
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
