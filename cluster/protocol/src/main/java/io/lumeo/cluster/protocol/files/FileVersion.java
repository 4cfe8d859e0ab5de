package io.lumeo.cluster.protocol.files;

import io.lumeo.cluster.protocol.ClusterException;
import java.time.Instant;
import java.util.SortedMap;

/// One version of a file, or a delete marker. Its bytes never change.
///
/// @param id unique in the cluster; a later version has a greater one
/// @param etag the MD5 of the bytes in hex; after an upload in parts the MD5 of the parts' MD5s, a
///   hyphen and their number, as in S3. Empty for a delete marker
/// @param latest whether its path has no later version or delete marker
public record FileVersion(
    long id,
    String path,
    long sizeBytes,
    Instant modifiedAt,
    String etag,
    SortedMap<String, String> metadata,
    boolean deleteMarker,
    boolean latest) {
  /// The most that a path has, in UTF-8.
  public static final int MAX_PATH_BYTES = 1024;

  /// The most that the keys and values of a file's metadata have together, in UTF-8.
  public static final int MAX_METADATA_BYTES = 8 << 10;

  public static ClusterException notFound(long id) {
    return new ClusterException(
        ClusterException.Code.NOT_FOUND,
        "there is no file with the id %d; it may have been replaced or deleted".formatted(id));
  }
}
