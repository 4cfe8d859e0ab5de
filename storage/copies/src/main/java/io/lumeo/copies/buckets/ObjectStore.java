package io.lumeo.copies.buckets;

import io.lumeo.storage.StorageSystemException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// A key-value view of the objects under one prefix of a bucket. Writes are atomic, and every call
/// sees all writes and deletions that completed before it. Thread-safe.
public interface ObjectStore {

  /// An object in a listing.
  ///
  /// @param modifiedAt by the store's clock
  record ObjectSummary(String key, long sizeBytes, Instant modifiedAt) {}

  /// The display name: `s3://backups/host1`.
  String name();

  /// Stores an object, replacing any with that key.
  ///
  /// @throws StorageSystemException if the store is unreachable or rejects the request
  void put(String key, byte[] content) throws StorageSystemException;

  /// The content of an object; empty if there is none.
  ///
  /// @throws StorageSystemException.Damaged if it is larger than `maxBytes`
  Optional<byte[]> get(String key, int maxBytes) throws StorageSystemException;

  /// All objects whose keys begin with `prefix`.
  ///
  /// @throws StorageSystemException if the request fails or the listing is incomplete
  List<ObjectSummary> list(String prefix) throws StorageSystemException;

  /// Deletes an object if it exists.
  ///
  /// @throws StorageSystemException if the store is unreachable or rejects the request
  void delete(String key) throws StorageSystemException;
}
