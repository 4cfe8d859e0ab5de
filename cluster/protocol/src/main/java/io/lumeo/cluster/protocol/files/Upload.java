package io.lumeo.cluster.protocol.files;

import io.lumeo.cluster.protocol.ClusterException;
import java.time.Duration;
import java.time.Instant;
import java.util.SortedMap;

/// A file that is being uploaded in numbered parts. It outlives the process that began it.
public record Upload(long id, String path, Instant begunAt, SortedMap<String, String> metadata) {
  /// Parts are numbered from 1 to this.
  public static final int MAX_PARTS = 10_000;

  /// An upload that gets no part for so long is aborted.
  public static final Duration PATIENCE = Duration.ofDays(7);

  public static ClusterException notFound(long id) {
    return new ClusterException(
        ClusterException.Code.NOT_FOUND,
        "there is no upload %d; it may have been completed or aborted".formatted(id));
  }

  /// A part that is stored.
  ///
  /// @param etag the MD5 of its bytes in hex
  /// @param checksum a note of its uploader, at most 100 characters; may be empty
  /// @param id rises with every part that is stored
  public record Part(
      int number, long id, long sizeBytes, String etag, String checksum, Instant modifiedAt) {}
}
