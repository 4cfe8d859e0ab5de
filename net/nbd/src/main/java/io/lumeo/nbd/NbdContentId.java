package io.lumeo.nbd;

/// Identifies the content behind an export across connections and server restarts.
///
/// @param uuid the volume's
/// @param generation changes whenever the content is replaced, as by a rollback; at least 0
public record NbdContentId(String uuid, long generation) {

  /// Formats the identity as `UUID/GENERATION`.
  @Override
  public String toString() {
    return uuid + "/" + generation;
  }
}
