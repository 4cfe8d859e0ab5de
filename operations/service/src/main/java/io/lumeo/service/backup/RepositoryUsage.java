package io.lumeo.service.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.objects.ObjectStore;
import io.lumeo.copies.restic.ResticRepository;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The space of a repository.
///
/// @param sizeBytes as stored, after compression and deduplication; without the old versions in a
///   bucket
/// @param freeBytes on its disk; null for a bucket, because S3 reports no free space
public record RepositoryUsage(long sizeBytes, @Nullable Long freeBytes) {

  /// Nobody waits out an outage for a size, as a backup does.
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(3);

  static RepositoryUsage of(ObjectStore store) throws StorageException {
    long deadline = System.nanoTime() + RETRY_TIMEOUT.toNanos();
    store.reportRetriesTo(
        new ProgressMonitor() {
          @Override
          public void report(String activity, long done, long total) {}

          @Override
          public boolean isCancelled() {
            return System.nanoTime() - deadline > 0;
          }
        });
    try {
      return measure(store);
    } catch (StorageException.Cancelled _) {
      throw new StorageException.Unavailable(
          "%s does not answer; check its address and the network".formatted(store.name()));
    }
  }

  private static RepositoryUsage measure(ObjectStore store) throws StorageException {
    // An empty mount point would show the free space of the wrong disk.
    if (!ResticRepository.exists(store)) {
      throw new StorageException.NotFound(
          "the repository %s is missing; check that its disk is mounted".formatted(store.name()));
    }
    long bytes = 0;
    for (var directory : List.of("data/", "index/", "snapshots/")) {
      bytes += store.list(directory).stream().mapToLong(ObjectStore.ObjectSummary::sizeBytes).sum();
    }
    var free = store.freeBytes();
    return new RepositoryUsage(bytes, free.isPresent() ? free.getAsLong() : null);
  }
}
