package io.lumeo.cluster.protocol.files;

/// What must be so of a path at the moment it is changed; otherwise the change fails with `STALE`.
public sealed interface Precondition {
  Precondition NONE = new None();

  record None() implements Precondition {}

  /// It has no file, or a deleted one.
  record Absent() implements Precondition {}

  /// Its file has this etag. Fails with `NOT_FOUND` if it has none.
  record HasEtag(String etag) implements Precondition {}
}
