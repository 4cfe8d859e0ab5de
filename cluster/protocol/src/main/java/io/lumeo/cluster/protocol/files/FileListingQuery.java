package io.lumeo.cluster.protocol.files;

/// A query for a page of files. Paths are sorted in UTF-8 byte order, and the versions of a path
/// newest first.
///
/// @param delimiter if not empty, paths that contain it after the prefix are rolled up into one
///   directory, which ends with it
/// @param after the page starts after this path, or after everything in this directory; empty for
///   the first page
/// @param afterVersion if not 0, the page starts with the older versions of `after`
/// @param limit the maximum number of files and directories combined, capped at [#MAX_LIMIT]
public record FileListingQuery(
    Scope scope, String prefix, String delimiter, String after, long afterVersion, int limit) {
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

  /// Returns a query for the first page of paths that begin with `prefix`.
  public static FileListingQuery of(Scope scope, String prefix, String delimiter) {
    return new FileListingQuery(scope, prefix, delimiter, "", 0, MAX_LIMIT);
  }
}
