package io.lumeo.copies.restic;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.common.ProgressMonitor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Makes a repository's index files list exactly the given packs. It replaces a few files at a
/// time, so it needs little free space, and merges small ones. Not thread-safe.
final class IndexRewriter {
  private final ResticRepository repository;
  private final RepositoryLock lock;
  private final ProgressMonitor progress;

  /// The packs of the large files that were read or written, to avoid reading them again.
  private final Map<ResticId, List<ResticId>> largeFiles = new HashMap<>();

  IndexRewriter(ResticRepository repository, RepositoryLock lock, ProgressMonitor progress) {
    this.repository = repository;
    this.lock = lock;
    this.progress = progress;
  }

  /// @param packs their sizes by ID
  void rewrite(Map<ResticId, Long> packs) throws StorageException {
    var unlisted = new HashMap<>(packs);
    var pending = new ArrayList<Pack>();
    var replaced = new ArrayList<ResticId>();
    var unreadable = new ArrayList<ResticId>();
    var files = repository.list(FileKind.INDEX).keySet();
    int done = 0;
    for (var file : files) {
      keepAlive();
      progress.report("rewrite the index", done++, files.size());
      var known = largeFiles.get(file);
      if (known != null && unlisted.keySet().containsAll(known)) {
        known.forEach(unlisted::remove);
        continue;
      }
      List<Pack> listed;
      try {
        listed = repository.load(FileKind.INDEX, file, Pack::fromIndex).orElse(List.of());
      } catch (Damaged _) {
        unreadable.add(file); // its packs are listed again from their headers
        continue;
      }
      var kept =
          listed.stream().filter(pack -> unlisted.remove(pack.id(), pack.sizeBytes())).toList();
      if (kept.size() == listed.size() && isLarge(kept)) {
        remember(file, kept);
      } else {
        pending.addAll(kept);
        replaced.add(file);
        if (isLarge(pending)) {
          replace(replaced, pending);
        }
      }
    }
    for (var pack : unlisted.entrySet()) {
      keepAlive();
      pending.add(
          Pack.readHeader(repository, pack.getKey(), pack.getValue())
              .orElseThrow(() ->
                  repository.damaged(
                      FileKind.PACK.key(pack.getKey()),
                      "has changed during the prune; run it again")));
      if (isLarge(pending)) {
        replace(replaced, pending);
      }
    }
    replaced.addAll(unreadable);
    replace(replaced, pending);
  }

  /// Empties both lists.
  private void replace(List<ResticId> files, List<Pack> packs) throws StorageException {
    if (!packs.isEmpty()) {
      remember(
          repository.save(
              FileKind.INDEX, Map.of("packs", packs.stream().map(Pack::toIndex).toList())),
          packs);
    }
    for (var file : files) {
      keepAlive();
      repository.store().delete(FileKind.INDEX.key(file));
      largeFiles.remove(file);
    }
    files.clear();
    packs.clear();
  }

  private void remember(ResticId file, List<Pack> packs) {
    if (isLarge(packs)) {
      largeFiles.put(file, packs.stream().map(Pack::id).toList());
    }
  }

  private static boolean isLarge(List<Pack> packs) {
    return packs.size() >= PackWriter.MAX_UNINDEXED_PACKS / 2
        || packs.stream().mapToInt(pack -> pack.entries().size()).sum() >= PackWriter.MAX_BLOBS / 2;
  }

  private void keepAlive() throws StorageException {
    TaskPipeline.checkNotCancelled(progress);
    lock.renewIfDue();
  }
}
