package io.lumeo.cluster.protocol.files;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.cluster.protocol.ClusterException;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// A version of a file, or a delete marker. It is immutable, except for its [S3ObjectMetadata].
///
/// @param id unique in the cluster; later versions have greater ids
/// @param etag the hex MD5 of the content; for a multipart upload, the MD5 of the parts' MD5s, a
///   hyphen and the part count, as in S3. Empty for a delete marker
/// @param latest whether the path has no later version or delete marker
/// @param trashed true if it was deleted, or marks a deletion, while no versions were kept;
///   otherwise null. S3 does not show it even if versioning is enabled later
@RecordBuilder
public record FileVersion(
    long id,
    String path,
    long sizeBytes,
    Instant modifiedAt,
    String etag,
    SortedMap<String, String> metadata,
    boolean deleteMarker,
    boolean latest,
    @JsonInclude(NON_NULL) @Nullable Boolean trashed)
    implements FileVersionRecordBuilder.With {
  /// The maximum length of a path in UTF-8.
  public static final int MAX_PATH_BYTES = 1024;

  /// The maximum total size of a file's metadata keys and values in UTF-8.
  public static final int MAX_METADATA_BYTES = 8 << 10;

  /// A version that is not in the trash.
  public FileVersion(
      long id,
      String path,
      long sizeBytes,
      Instant modifiedAt,
      String etag,
      SortedMap<String, String> metadata,
      boolean deleteMarker,
      boolean latest) {
    this(id, path, sizeBytes, modifiedAt, etag, metadata, deleteMarker, latest, null);
  }

  public static ClusterException notFound(long id) {
    return new ClusterException(
        ClusterException.Code.NOT_FOUND,
        "file with id %d does not exist; it may have been replaced or deleted".formatted(id));
  }
}
