package io.lumeo.copies.objects;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.common.ProgressMonitor;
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
  /// @param modifiedAt by the store's clock, or [#NO_TIME]
  record ObjectSummary(String key, long sizeBytes, Instant modifiedAt) {
    /// The time of every object in a store that reports none.
    public static final Instant NO_TIME = Instant.EPOCH;
  }

  /// The display name: `s3://backups/host1`. It has no credentials.
  String name();

  /// Stores an object, replacing any with that key. A server may refuse to replace it with other
  /// content.
  void put(String key, byte[] content) throws StorageException;

  /// How many large objects to store at once; at least 1.
  default int parallelUploads() {
    return RateLimiter.unlimited().parallelUploads();
  }

  /// The content of an object; empty if there is none.
  ///
  /// @throws StorageException.Damaged if it is larger than `maxBytes`
  Optional<byte[]> get(String key, int maxBytes) throws StorageException;

  /// A range of an object, which is shorter if the object ends before it; empty if there is no such
  /// object.
  ///
  /// @param lengthBytes at least 1
  Optional<byte[]> getRange(String key, long offset, int lengthBytes) throws StorageException;

  /// All objects below a directory, at any depth.
  ///
  /// @param directory ends with a slash
  /// @throws StorageException if the request fails or the listing is incomplete
  List<ObjectSummary> list(String directory) throws StorageException;

  /// Deletes an object if it exists.
  void delete(String key) throws StorageException;

  /// Whether the store refuses to delete anything but locks.
  default boolean isAppendOnly() throws StorageException {
    return false;
  }

  /// Protects objects with S3 Object Lock. Thread-safe.
  interface Retainer {
    /// Protects the oldest version of an object, unless that already has at least this protection.
    /// An intruder can add newer versions, but no older ones.
    ///
    /// @throws StorageException if the object did not exist when the retainer was created, or the
    ///   request fails
    void retain(String key) throws StorageException;
  }

  /// Prepares to protect the objects that exist now.
  ///
  /// @throws StorageException.Unsupported if the store has no Object Lock
  default Retainer retainer(ObjectLockRequest retention) throws StorageException {
    throw new Unsupported(
        "%s does not support Object Lock; use an S3 bucket that was created with it"
            .formatted(name()));
  }

  /// Deletes what killed writers have left of objects that they never completed. The caller must
  /// have excluded all writers of large objects.
  default void deleteIncompleteObjects() throws StorageException {}

  /// Keeps about this much space from all writers, if the store can and the space is free. 0
  /// releases all of it.
  default void reserve(long bytes) throws StorageException {}

  /// The free space of the store's disk; empty if it has no known limit, like a bucket.
  default OptionalLong freeBytes() throws StorageException {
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
