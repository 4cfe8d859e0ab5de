package io.lumeo.copies.objects;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Unsupported;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// The objects in a directory, or under one prefix of a bucket. Keys are relative paths. Writes are
/// atomic and durable, and every call sees all writes and deletions that completed before it.
/// Thread-safe.
public interface ObjectStore extends AutoCloseable {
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

  /// How many large objects to store at once; at least 1.
  default int parallelUploads() {
    return RateLimiter.unlimited().parallelUploads();
  }

  /// The content of an object; empty if there is none.
  ///
  /// @throws StorageSystemException.Damaged if it is larger than `maxBytes`
  Optional<byte[]> get(String key, int maxBytes) throws StorageSystemException;

  /// A range of an object, which is shorter if the object ends before it; empty if there is no such
  /// object.
  ///
  /// @param lengthBytes at least 1
  /// @throws StorageSystemException if the store is unreachable or rejects the request
  Optional<byte[]> getRange(String key, long offset, int lengthBytes) throws StorageSystemException;

  /// All objects below a directory, at any depth.
  ///
  /// @param directory ends with a slash
  /// @throws StorageSystemException if the request fails or the listing is incomplete
  List<ObjectSummary> list(String directory) throws StorageSystemException;

  /// Deletes an object if it exists.
  ///
  /// @throws StorageSystemException if the store is unreachable or rejects the request
  void delete(String key) throws StorageSystemException;

  /// Protects objects with S3 Object Lock. Thread-safe.
  interface Retainer {
    /// Protects the oldest version of an object, unless that already has at least this protection.
    /// An intruder can add newer versions, but no older ones.
    ///
    /// @throws StorageSystemException if the object did not exist when the retainer was created, or
    ///   the request fails
    void retain(String key) throws StorageSystemException;
  }

  /// Prepares to protect the objects that exist now.
  ///
  /// @throws StorageSystemException.Unsupported if the store has no Object Lock
  default Retainer retainer(ObjectLockRequest retention) throws StorageSystemException {
    throw new Unsupported(
        "%s does not support Object Lock; use an S3 bucket that was created with it"
            .formatted(name()));
  }

  /// Deletes what killed writers have left of objects that they never completed. The caller must
  /// have excluded all writers of large objects.
  ///
  /// @throws StorageSystemException if the store is unreachable or rejects the request
  default void deleteIncompleteObjects() throws StorageSystemException {}

  /// Keeps about this much space from all writers, if the store can and the space is free. 0
  /// releases all of it.
  ///
  /// @throws StorageSystemException if the store rejects the request
  default void reserve(long bytes) throws StorageSystemException {}

  /// The free space of the store's disk; empty if it has no known limit, like a bucket.
  ///
  /// @throws StorageSystemException if the disk is inaccessible
  default OptionalLong freeBytes() throws StorageSystemException {
    return OptionalLong.empty();
  }

  /// Where this machine may cache what it has read from the store.
  default CacheDirectory cacheDirectory() {
    return CacheDirectory.NONE;
  }

  /// Sets the monitor that is told, on any thread, when a request [waits][ProgressMonitor#waiting]
  /// for its next attempt, and that can cancel the wait.
  default void reportRetriesTo(ProgressMonitor progress) {}

  /// Closes the connections.
  @Override
  default void close() {}
}
