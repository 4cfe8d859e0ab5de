package io.lumeo.cluster.protocol.files;

/// A condition that a path must meet when it is changed; otherwise the change fails with `STALE`.
public sealed interface FilePrecondition {
  FilePrecondition NONE = new None();

  record None() implements FilePrecondition {}

  /// The file must be absent or deleted.
  record Absent() implements FilePrecondition {}

  /// The file must have this etag. Fails with `NOT_FOUND` if it does not exist.
  record HasEtag(String etag) implements FilePrecondition {}
}
