package io.lumeo.copies.restic;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.objects.ObjectStore.ObjectSummary;
import io.lumeo.copies.restic.BlobIndex.PackState;
import io.lumeo.copies.restic.BlobIndex.PackStatus;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Damaged;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Deletes the data that no snapshot refers to, including restic's own. It writes new packs, then
/// new index files, and only then deletes old index files and packs, so it can be interrupted at
/// any point.
public final class RepositoryPruner {
  /// A pack is rewritten once its used blobs make up less than this share of it.
  private static final double MIN_USED_SHARE = 0.8;

  /// Smaller gains are not worth a rewrite. This also covers the header of a small pack.
  private static final int MIN_UNUSED_BYTES = 4096;

  private final ResticRepository repository;
  private final ProgressMonitor progress;
  private final RepositoryLock lock;
  private final IndexLoader loader;
  private final BlobIndex index;
  private final BlobReader reader;
  private final Set<PackStatus> kept = new HashSet<>();
  private final Map<PackStatus, int[]> rewritten = new LinkedHashMap<>();
  private final Map<ResticId, ObjectSummary> deleted;
  private long copiedBytes;

  /// The outcome of a prune.
  ///
  /// @param deletedPacks including the rewritten ones
  /// @param copiedBytes the used data of rewritten packs, which is downloaded and uploaded again
  public record PruneResult(int deletedPacks, long freedBytes, long copiedBytes) {}

  private RepositoryPruner(
      ResticRepository repository, RepositoryLock lock, ProgressMonitor progress)
      throws StorageSystemException {
    this.repository = repository;
    this.lock = lock;
    this.progress = progress;
    var listing = repository.snapshots();
    for (var unreadable : listing.unreadable().entrySet()) {
      throw refusal(unreadable.getKey(), unreadable.getValue());
    }
    loader = new IndexLoader(repository, progress);
    index = loader.load();
    reader = new BlobReader(repository, index);
    deleted = new LinkedHashMap<>(loader.storedPacks());
    index.groupByPack(usedBlobs(listing.snapshots())).forEach(this::classify);
  }

  /// Computes what [#prune] would do.
  ///
  /// @throws StorageSystemException if a snapshot is damaged, or the repository is locked
  ///   exclusively
  public static PruneResult preview(ResticRepository repository, ProgressMonitor progress)
      throws StorageSystemException {
    try (var lock = RepositoryLock.shared(repository)) {
      return new RepositoryPruner(repository, lock, progress).result();
    }
  }

  /// Prunes a repository, and repairs its index.
  ///
  /// @throws Busy if the repository is locked
  /// @throws Damaged if a snapshot lacks data, because a pack that seems unused may hold that
  public static PruneResult prune(ResticRepository repository, ProgressMonitor progress)
      throws StorageSystemException {
    try (var lock = RepositoryLock.exclusive(repository)) {
      var pruner = new RepositoryPruner(repository, lock, progress);
      pruner.run();
      return pruner.result();
    }
  }

  private BitSet usedBlobs(List<ResticSnapshot> snapshots) throws StorageSystemException {
    var used = new BitSet();
    int done = 0;
    for (var snapshot : snapshots) {
      progress.report("scan", done++, snapshots.size());
      reader.walk(
          snapshot.tree(),
          new BlobReader.BlobVisitor() {
            @Override
            public boolean visit(BlobType type, ResticId id) throws StorageSystemException {
              int blob = index.find(type, id);
              if (blob < 0 || index.location(blob).pack().state() == PackState.MISSING) {
                throw refusal(snapshot.id(), "blob %s is missing".formatted(id));
              }
              if (type == BlobType.TREE) {
                TaskPipeline.checkNotCancelled(progress);
                lock.renewIfDue();
              }
              boolean isNew = !used.get(blob);
              used.set(blob);
              return isNew;
            }

            @Override
            public void onUnreadableTree(ResticId id, Damaged error) throws Damaged {
              throw refusal(snapshot.id(), error.getMessage());
            }
          });
    }
    return used;
  }

  private void classify(PackStatus pack, int[] usedBlobs) {
    long usedBytes =
        Arrays.stream(usedBlobs)
            .mapToObj(blob -> index.location(blob).entry())
            .mapToLong(entry -> entry.lengthBytes() + entry.headerBytes())
            .sum();
    if (pack.state().isIntact()
        && (usedBytes >= MIN_USED_SHARE * pack.sizeBytes()
            || pack.sizeBytes() - usedBytes < MIN_UNUSED_BYTES)) {
      kept.add(pack);
      deleted.remove(pack.id());
    } else {
      rewritten.put(pack, usedBlobs);
      copiedBytes += usedBytes;
    }
  }

  private void run() throws StorageSystemException {
    try (var packs = new PackWriter(repository, progress, _ -> {})) {
      copyUsedBlobs(packs);
      indexKeptPacks(packs);
      packs.flush();
    }
    lock.renew();
    delete(FileKind.INDEX, loader.files());
    delete(FileKind.PACK, deleted.keySet());
    delete(FileKind.DAMAGE_MARKER, loader.markers());
    repository.store().deleteIncompleteObjects();
  }

  private void copyUsedBlobs(PackWriter packs) throws StorageSystemException {
    try (var downloads = new TaskPipeline(2, progress)) {
      int done = 0;
      for (var pack : rewritten.entrySet()) {
        lock.renewIfDue();
        progress.report("repack", done++, rewritten.size());
        downloads.submit(() -> {
          var name = FileKind.PACK.key(pack.getKey().id());
          var file =
              repository
                  .store()
                  .getRange(name, 0, Math.toIntExact(pack.getKey().sizeBytes()))
                  .orElse(new byte[0]);
          var blobs = Arrays.stream(pack.getValue()).mapToObj(index::location).toList();
          if (!blobs.stream().allMatch(blob -> reader.isIntact(blob, blob.entry().slice(file)))) {
            repository.markDamaged(pack.getKey().id());
            throw new Damaged(
                "nothing was pruned because %s/%s is damaged and still in use"
                    .formatted(repository.name(), name),
                RemedyAction.VERIFY_BACKUP
                    .of(repository.name())
                    .withInstruction(
                        "find the affected backups with '{command}', and repeat or forget them"));
          }
          return () -> {
            for (var blob : blobs) {
              var entry = blob.entry();
              packs.add(entry.type(), entry.id(), entry.slice(file), entry.uncompressedBytes());
            }
          };
        });
      }
      downloads.awaitAll();
    }
  }

  /// The entries come from the files again, because [BlobIndex] omits duplicate blobs.
  private void indexKeptPacks(PackWriter packs) throws StorageSystemException {
    var remaining = new HashMap<ResticId, PackStatus>();
    kept.forEach(pack -> remaining.put(pack.id(), pack));
    loader.forEachIndexedPack(pack -> {
      lock.renewIfDue();
      if (remaining.remove(pack.id()) != null) {
        packs.addToIndex(pack);
      }
    });
    for (var pack : remaining.values()) {
      lock.renewIfDue();
      packs.addToIndex(
          Pack.readHeader(repository, pack.id(), pack.sizeBytes())
              .orElseThrow(() ->
                  repository.damaged(
                      FileKind.PACK.key(pack.id()), "has changed during the prune; run it again")));
    }
  }

  private void delete(FileKind kind, Set<ResticId> files) throws StorageSystemException {
    try (var requests = new TaskPipeline(ResticRepository.PARALLEL_REQUESTS, progress)) {
      int done = 0;
      for (var id : files) {
        lock.renewIfDue();
        progress.report("delete", done++, files.size());
        requests.submit(() -> {
          repository.store().delete(kind.key(id));
          return () -> {};
        });
      }
      requests.awaitAll();
    }
  }

  private PruneResult result() {
    long deletedBytes = deleted.values().stream().mapToLong(ObjectSummary::sizeBytes).sum();
    return new PruneResult(deleted.size(), Math.max(0, deletedBytes - copiedBytes), copiedBytes);
  }

  private Damaged refusal(ResticId snapshot, String reason) {
    return new Damaged(
        "nothing was pruned because backup %s is damaged: %s; repeat that backup, or forget it"
            .formatted(snapshot, reason));
  }
}
