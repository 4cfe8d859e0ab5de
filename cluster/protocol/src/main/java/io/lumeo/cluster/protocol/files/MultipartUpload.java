package io.lumeo.cluster.protocol.files;

import io.lumeo.cluster.protocol.ClusterException;
import java.time.Duration;
import java.time.Instant;
import java.util.SortedMap;

/// A file that is being uploaded in numbered parts. The upload outlives the process that started
/// it.
public record MultipartUpload(
    long id, String path, Instant begunAt, SortedMap<String, String> metadata) {
  /// The highest part number; numbering starts at 1.
  public static final int MAX_PARTS = 10_000;

  /// An upload is aborted after this time without a new part.
  public static final Duration IDLE_TIMEOUT = Duration.ofDays(7);

  public static ClusterException notFound(long id) {
    return new ClusterException(
        ClusterException.Code.NOT_FOUND,
        "upload %d does not exist; it may have been completed or aborted".formatted(id));
  }

  /// A stored part.
  ///
  /// @param etag the hex MD5 of its content
  /// @param checksum an opaque value from the uploader, 0 to 100 characters
  /// @param id increases with every stored part
  public record Part(
      int number, long id, long sizeBytes, String etag, String checksum, Instant modifiedAt) {}
}
