package io.lumeo.copies.restic;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.objects.ObjectStore.ObjectSummary;
import io.lumeo.copies.restic.BlobIndex.PackState;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Damaged;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Builds a [BlobIndex] from a repository's index files. Not thread-safe.
final class IndexLoader {
  private final ResticRepository repository;
  private final ProgressMonitor progress;
  private final BlobIndex index = new BlobIndex();
  private final Set<ResticId> files;
  private final Map<ResticId, String> unreadableFiles = new HashMap<>();
  private final Set<ResticId> markers;
  private Map<ResticId, ObjectSummary> stored = Map.of();

  /// Receives the packs of index files.
  interface PackConsumer {
    void accept(Pack pack) throws StorageSystemException;
  }

  IndexLoader(ResticRepository repository, ProgressMonitor progress) throws StorageSystemException {
    this.repository = repository;
    this.progress = progress;
    files = repository.list(FileKind.INDEX).keySet();
    markers = repository.list(FileKind.DAMAGE_MARKER).keySet();
  }

  /// Trusts the index files. Listing the packs of a large repository takes minutes.
  BlobIndex loadUnchecked() throws StorageSystemException {
    forEachIndexedPack(pack ->
        index.add(pack, markers.contains(pack.id()) ? PackState.DAMAGED : PackState.INDEXED));
    return index;
  }

  /// Compares the index files with the stored packs, and adds the packs that they lack.
  BlobIndex load() throws StorageSystemException {
    stored = repository.list(FileKind.PACK);
    forEachIndexedPack(pack -> index.add(pack, state(pack, PackState.INDEXED)));
    try (var requests = new TaskPipeline(ResticRepository.PARALLEL_REQUESTS, progress)) {
      for (var file : stored.entrySet()) {
        if (!index.hasPack(file.getKey())) {
          requests.submit(() -> {
            var header = Pack.readHeader(repository, file.getKey(), file.getValue().sizeBytes());
            return () ->
                header.ifPresent(pack -> index.add(pack, state(pack, PackState.UNINDEXED)));
          });
        }
      }
      requests.awaitAll();
    }
    return index;
  }

  /// Reads the index files, and skips those that are damaged or gone.
  void forEachIndexedPack(PackConsumer consumer) throws StorageSystemException {
    try (var requests = new TaskPipeline(4, progress)) {
      for (var id : files) {
        requests.submit(() -> {
          try {
            var packs = repository.load(FileKind.INDEX, id, Pack::fromIndex).orElse(List.of());
            return () -> {
              for (var pack : packs) {
                consumer.accept(pack);
              }
              ResticRepository.requireHeap(
                  (long) BlobIndex.BYTES_PER_BLOB * index.size(),
                  "the index of " + repository.name());
            };
          } catch (Damaged e) {
            return () -> unreadableFiles.put(id, e.getMessage());
          }
        });
      }
      requests.awaitAll();
    }
  }

  Set<ResticId> files() {
    return files;
  }

  /// An error message for each index file that is damaged.
  Map<ResticId, String> unreadableFiles() {
    return unreadableFiles;
  }

  /// The packs that are marked as damaged.
  Set<ResticId> markers() {
    return markers;
  }

  /// The packs that [#load] has listed.
  Map<ResticId, ObjectSummary> storedPacks() {
    return stored;
  }

  private PackState state(Pack pack, PackState ifIntact) {
    var file = stored.get(pack.id());
    if (file == null) {
      return PackState.MISSING;
    }
    return file.sizeBytes() != pack.sizeBytes() || markers.contains(pack.id())
        ? PackState.DAMAGED
        : ifIntact;
  }
}
