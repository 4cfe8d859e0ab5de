package io.lumeo.cluster.protocol.files;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;

/// A query for a page of files. Paths are sorted in UTF-8 byte order, and the versions of a path
/// newest first.
///
/// @param delimiter if not empty, paths that contain it after the prefix are rolled up into one
///   directory, which ends with it
/// @param after the page starts after this path, or after everything in this directory; empty for
///   the first page
/// @param afterVersion if not 0, the page starts with the older versions of `after`
/// @param limit the maximum number of files and directories combined, capped at [#MAX_LIMIT]
/// @param withoutTrash true to omit what is [trashed][FileVersion#trashed]; otherwise null
public record FileListingQuery(
    Scope scope,
    String prefix,
    String delimiter,
    String after,
    long afterVersion,
    int limit,
    @JsonInclude(NON_NULL) @Nullable Boolean withoutTrash) {
  public static final int MAX_LIMIT = 1000;

  /// The set of versions to list.
  public enum Scope {
    /// The latest version of each file that is not deleted.
    CURRENT,
    /// All versions and delete markers.
    VERSIONS,
    /// The last version of each deleted file that can be restored.
    TRASH
  }

  /// A query that includes the trash.
  public FileListingQuery(
      Scope scope, String prefix, String delimiter, String after, long afterVersion, int limit) {
    this(scope, prefix, delimiter, after, afterVersion, limit, null);
  }

  /// This query for the versions that S3 shows.
  public FileListingQuery excludingTrash() {
    return new FileListingQuery(scope, prefix, delimiter, after, afterVersion, limit, true);
  }

  /// Returns a query for the first page of paths that begin with `prefix`.
  public static FileListingQuery of(Scope scope, String prefix, String delimiter) {
    return new FileListingQuery(scope, prefix, delimiter, "", 0, MAX_LIMIT);
  }
}
