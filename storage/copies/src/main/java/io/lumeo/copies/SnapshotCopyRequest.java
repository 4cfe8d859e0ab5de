package io.lumeo.copies;

import java.util.SortedSet;

/// A request to copy a snapshot.
///
/// @param snapshot its UUID on the source
/// @param pool the UUID of the target pool
/// @param name the name of the copy
/// @param tags tags for the copy, in addition to those that identify its source
/// @param holder the name of the hold that keeps the source snapshot as the next base: letters,
///   digits and `_+.-`
/// @param depth how the new copy is compared with the snapshot
public record SnapshotCopyRequest(
    String snapshot,
    String pool,
    String name,
    SortedSet<String> tags,
    String holder,
    VerificationDepth depth) {
  /// A request for a copy whose source is kept.
  public SnapshotCopyRequest(
      String snapshot, String pool, String name, SortedSet<String> tags, String holder) {
    this(snapshot, pool, name, tags, holder, VerificationDepth.WRITES);
  }

  SnapshotCopyRequest withName(String name) {
    return new SnapshotCopyRequest(snapshot, pool, name, tags, holder, depth);
  }
}
