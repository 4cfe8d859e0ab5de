package io.lumeo.copies.buckets;

import io.lumeo.storage.StorageFailure;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Objects by key below one prefix of a bucket. An object is there whole or not at all, and every
/// call sees all writes and deletions that were answered before it. Safe for use by several
/// threads.
public interface ObjectStore {

  /// An object in a listing.
  ///
  /// @param modifiedAt by the store's clock
  record Listed(String key, long sizeBytes, Instant modifiedAt) {}

  /// What people call it: `s3://backups/host1`.
  String name();

  /// Stores an object, in place of any with that key.
  void put(String key, byte[] content) throws StorageFailure;

  /// The content of an object; empty if there is none.
  ///
  /// @throws StorageFailure.Damaged if it is larger than `maxBytes`
  Optional<byte[]> get(String key, int maxBytes) throws StorageFailure;

  /// All objects whose keys begin with `prefix`.
  List<Listed> list(String prefix) throws StorageFailure;

  /// Deletes an object, if it is there.
  void delete(String key) throws StorageFailure;
}
