package io.lumeo.cluster.protocol.files;

/// A condition that a path must meet when it is changed; otherwise the change fails with `STALE`.
public sealed interface Precondition {
  Precondition NONE = new None();

  record None() implements Precondition {}

  /// The file must be absent or deleted.
  record Absent() implements Precondition {}

  /// The file must have this etag. Fails with `NOT_FOUND` if it does not exist.
  record HasEtag(String etag) implements Precondition {}
}
