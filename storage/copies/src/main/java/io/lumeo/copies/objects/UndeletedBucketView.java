package io.lumeo.copies.objects;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Denied;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.objects.ObjectStore.ObjectSummary;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;

/// A read-only view of a versioned bucket that shows the oldest remaining version of each object,
/// even behind a delete marker. For objects that are written only once, this undoes the deletions
/// and overwrites that Object Lock does not prevent.
final class UndeletedBucketView implements ObjectStore {
  private final S3ObjectStore bucket;
  private final NavigableMap<String, S3ObjectStore.ObjectVersion> oldest;

  /// Lists all versions.
  UndeletedBucketView(S3ObjectStore bucket) throws StorageException {
    this.bucket = bucket;
    oldest = bucket.listOldestVersions();
  }

  @Override
  public String name() {
    return bucket.name();
  }

  @Override
  public Optional<byte[]> get(String key, int maxBytes) throws StorageException {
    var version = oldest.get(key);
    return version == null ? Optional.empty() : bucket.get(key, version.id(), null, maxBytes);
  }

  @Override
  public Optional<byte[]> getRange(String key, long offset, int lengthBytes)
      throws StorageException {
    var version = oldest.get(key);
    return version == null ? Optional.empty() : bucket.get(key, version.id(), offset, lengthBytes);
  }

  @Override
  public List<ObjectSummary> list(String directory) {
    return oldest.subMap(directory, directory + Character.MAX_VALUE).values().stream()
        .map(S3ObjectStore.ObjectVersion::object)
        .toList();
  }

  @Override
  public void put(String key, byte[] content) throws Denied {
    throw readOnly();
  }

  @Override
  public void delete(String key) throws Denied {
    throw readOnly();
  }

  @Override
  public CacheDirectory cacheDirectory() {
    return bucket.cacheDirectory();
  }

  @Override
  public void reportRetriesTo(ProgressMonitor progress) {
    bucket.reportRetriesTo(progress);
  }

  @Override
  public void close() {
    bucket.close();
  }

  private Denied readOnly() {
    return new Denied("%s is read-only while deleted objects are included".formatted(name()));
  }
}
