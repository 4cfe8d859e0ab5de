package io.lumeo.cluster.protocol.files;

/// Asks for a page of files: paths ascend as their UTF-8 does, and the versions of a path begin
/// with the latest.
///
/// @param delimiter unless empty, paths that have it after the prefix are told as one directory,
///   which ends with it
/// @param after the page begins after this path, or after all that is in this directory; empty at
///   first
/// @param afterVersion unless 0, the page begins with the versions of `after` that are older
/// @param limit of files and directories together; more than [#MAX_LIMIT] are never given
public record FileQuery(
    Scope scope, String prefix, String delimiter, String after, long afterVersion, int limit) {
  public static final int MAX_LIMIT = 1000;

  /// Which versions are listed.
  public enum Scope {
    /// The latest of each file that is not deleted.
    CURRENT,
    /// All, and the delete markers.
    VERSIONS,
    /// The last of each deleted file that can be restored.
    TRASH
  }

  /// The first page of all that begins with `prefix`.
  public static FileQuery of(Scope scope, String prefix, String delimiter) {
    return new FileQuery(scope, prefix, delimiter, "", 0, MAX_LIMIT);
  }
}
