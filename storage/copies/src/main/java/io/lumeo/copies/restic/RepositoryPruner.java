package io.lumeo.copies.restic;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.restic.BlobIndex.BlobLocation;
import io.lumeo.copies.restic.BlobIndex.PackState;
import io.lumeo.copies.restic.BlobIndex.PackStatus;
import io.lumeo.problem.RemedyAction;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Deletes the data that no snapshot refers to, including restic's own. It can be interrupted at
/// any point.
///
/// It deletes the unused packs first. It then rewrites the partly used ones in rounds, each of
/// which fits in the space that has been freed so far.
public final class RepositoryPruner {
  /// A pack is rewritten once its used blobs make up less than this share of it.
  private static final double MIN_USED_SHARE = 0.8;

  /// Smaller gains are not worth a rewrite. This also covers the header of a small pack.
  private static final int MIN_UNUSED_BYTES = 4096;

  private final ResticRepository repository;
  private final ProgressMonitor progress;
  private final RepositoryLock lock;

  private final BlobIndex index;
  private final BlobReader reader;
  private final IndexRewriter indexFiles;
  private final Set<ResticId> snapshots;
  private final BlobSet used = new BlobSet();

  /// The sizes of the packs that are still needed.
  private final Map<ResticId, Long> live = new HashMap<>();

  /// Those with the least used data come first.
  private final Queue<PackStatus> toRewrite =
      new PriorityQueue<>(Comparator.comparingLong(used::bytesIn));

  private final Set<ResticId> unused;
  private @Nullable ResticId damagedPack;
  private long freedBytes;

  /// The outcome of a prune.
  ///
  /// @param deletedPacks including the rewritten ones
  /// @param copiedBytes the used data of rewritten packs, which is downloaded and uploaded again
  public record PruneResult(int deletedPacks, long freedBytes, long copiedBytes) {}

  private RepositoryPruner(
      ResticRepository repository,
      RepositoryLock lock,
      List<ResticSnapshot> snapshots,
      BlobIndex index,
      ProgressMonitor progress)
      throws StorageException {
    this.repository = repository;
    this.lock = lock;
    this.index = index;
    this.progress = progress;
    this.snapshots = snapshots.stream().map(ResticSnapshot::id).collect(Collectors.toSet());
    reader = new BlobReader(repository, index);
    indexFiles = new IndexRewriter(repository, lock, progress);
    unused = new HashSet<>(index.storedPacks().keySet());
    findUsedBlobs(snapshots);
    index.packs().forEach(this::classify);
  }

  /// Computes what [#prune] would do.
  ///
  /// @throws StorageException if a snapshot is damaged, or the repository is locked exclusively
  public static PruneResult preview(ResticRepository repository, ProgressMonitor progress)
      throws StorageException {
    try (var lock = RepositoryLock.sharedEvenIfFull(repository)) {
      var snapshots = readSnapshots(repository);
      try (var index = new BlobIndex(repository, BlobIndex.Mode.UNCACHED, progress)) {
        return new RepositoryPruner(repository, lock, snapshots, index, progress).plannedResult();
      }
    }
  }

  /// Prunes a repository, and repairs its index.
  ///
  /// @throws Busy if the repository is locked
  /// @throws Damaged if a snapshot lacks data, because a pack that seems unused may hold that
  public static PruneResult prune(ResticRepository repository, ProgressMonitor progress)
      throws StorageException {
    repository.requireDeletable();
    try (var lock = RepositoryLock.exclusiveEvenIfFull(repository)) {
      var snapshots = readSnapshots(repository);
      try (var index = new BlobIndex(repository, BlobIndex.Mode.UNCACHED, progress)) {
        return new RepositoryPruner(repository, lock, snapshots, index, progress).run();
      }
    }
  }

  private static List<ResticSnapshot> readSnapshots(ResticRepository repository)
      throws StorageException {
    var listing = repository.snapshots();
    for (var unreadable : listing.unreadable().entrySet()) {
      throw refusal(unreadable.getKey(), unreadable.getValue());
    }
    return SnapshotWalker.bySource(listing.snapshots());
  }

  private void findUsedBlobs(List<ResticSnapshot> all) throws StorageException {
    var walker = new SnapshotWalker(reader);
    int done = 0;
    for (var snapshot : all) {
      progress.report("scan", done++, all.size());
      walker.walk(
          snapshot,
          new SnapshotWalker.BlobVisitor() {
            @Override
            public boolean visit(BlobType type, ResticId id) throws StorageException {
              var copies =
                  index.locate(type, id).stream()
                      .filter(copy -> copy.pack().state() != PackState.MISSING)
                      .toList();
              if (copies.isEmpty()) {
                throw refusal(snapshot.id(), "blob %s is missing".formatted(id));
              }
              if (type == BlobType.TREE || copies.size() > 1) {
                TaskPipeline.checkNotCancelled(progress);
                lock.renewIfDue();
              }
              return copies.stream().noneMatch(used::contains) && used.add(copyToKeep(copies));
            }

            @Override
            public void onUnreadableTree(ResticId id, Damaged error) throws Damaged {
              throw refusal(snapshot.id(), error.getMessage());
            }
          });
    }
  }

  /// A copy is read before another is given up for it.
  private BlobLocation copyToKeep(List<BlobLocation> copies) throws StorageException {
    for (var copy : copies.subList(0, copies.size() - 1)) {
      if (reader.intactBytes(copy).isPresent()) {
        return copy;
      }
      index.markDamaged(copy.pack());
    }
    return copies.getLast();
  }

  private void classify(PackStatus pack) {
    long usedBytes = used.bytesIn(pack);
    if (usedBytes == 0) {
      return;
    }
    unused.remove(pack.id());
    live.put(pack.id(), pack.sizeBytes());
    if (!pack.state().isIntact()
        || (usedBytes < MIN_USED_SHARE * pack.sizeBytes()
            && pack.sizeBytes() - usedBytes >= MIN_UNUSED_BYTES)) {
      toRewrite.add(pack);
    }
  }

  private PruneResult run() throws StorageException {
    var result = plannedResult();
    repository.store().reserve(0);
    confirmExclusive();
    repository.store().deleteIncompleteObjects();
    try {
      remove(unused);
      while (!toRewrite.isEmpty()) {
        remove(copyUsedBlobs());
      }
    } catch (OutOfSpace e) {
      throw new OutOfSpace(
          "the prune freed %s of %s, but %s is too full to rewrite its partly used packs; forget another backup or free %s there, and prune again"
              .formatted(
                  HumanFormat.bytes(Math.max(0, freedBytes)),
                  HumanFormat.bytes(result.freedBytes()),
                  repository.name(),
                  HumanFormat.bytes(PackWriter.PACK_BYTES)),
          e.missingBytes());
    }
    delete(
        FileKind.DAMAGE_MARKER,
        index.markers().stream().filter(id -> !live.containsKey(id)).toList());
    repository.treeMarks().removeUnused();
    repository.reserveSpace(live.values().stream().mapToLong(Long::longValue).sum());
    if (damagedPack != null) {
      throw new Damaged(
          "the prune freed %s, but %s/%s is damaged and still in use"
              .formatted(
                  HumanFormat.bytes(Math.max(0, freedBytes)),
                  repository.name(),
                  FileKind.PACK.key(damagedPack)),
          RemedyAction.VERIFY_BACKUP
              .of(repository.name())
              .withInstruction(
                  "find the affected backups with '{command}', and repeat or forget them"));
    }
    return result;
  }

  /// Runs one round, and returns the packs that are no longer needed.
  private Set<ResticId> copyUsedBlobs() throws StorageException {
    var copied = new HashSet<ResticId>();
    try (var packs =
            new PackWriter(repository, progress, pack -> live.put(pack.id(), pack.sizeBytes()));
        var downloads = TaskPipeline.forTransfer(2, progress)) {
      long budgetBytes = freedBytes - freedBytes / 16; // the rest is for index files
      int total = toRewrite.size();
      do {
        lock.renewIfDue();
        progress.report("repack", total - toRewrite.size(), total);
        var pack = toRewrite.remove();
        budgetBytes -= used.bytesIn(pack);
        downloads.submit(() -> download(pack, packs, copied));
      } while (!toRewrite.isEmpty() && used.bytesIn(toRewrite.element()) <= budgetBytes);
      downloads.awaitAll();
      packs.flush();
      freedBytes -= packs.sentBytes();
    }
    return copied;
  }

  private TaskPipeline.Completion download(PackStatus pack, PackWriter target, Set<ResticId> copied)
      throws StorageException {
    var file = repository.readPackIfPossible(pack.id(), 0, pack.sizeBytes()).orElse(new byte[0]);
    var blobs = new LinkedHashMap<PackEntry, byte[]>();
    for (var blob : index.blobsOf(pack).stream().filter(used::contains).toList()) {
      var sealed = reader.intactBytes(blob, file);
      if (sealed.isEmpty()) {
        repository.markDamaged(pack.id());
        return () -> damagedPack = pack.id();
      }
      blobs.put(blob.entry(), sealed.get());
    }
    return () -> {
      for (var blob : blobs.entrySet()) {
        var entry = blob.getKey();
        target.add(entry.type(), entry.id(), blob.getValue(), entry.uncompressedBytes());
      }
      copied.add(pack.id());
    };
  }

  /// Packs leave the index before they are deleted, because restic trusts the index. If not even a
  /// lock or an index file fits, as few as possible are deleted first.
  private void remove(Set<ResticId> packs) throws StorageException {
    packs.forEach(live::remove);
    var remaining = new PriorityQueue<>(Comparator.comparingLong(this::storedBytes).reversed());
    remaining.addAll(packs);
    while (true) {
      try {
        confirmExclusive();
        lock.requireWritten();
        indexFiles.rewrite(live);
        break;
      } catch (OutOfSpace e) {
        if (remaining.isEmpty()) {
          throw e;
        }
        deletePacks(List.of(remaining.remove()));
      }
    }
    deletePacks(remaining);
  }

  private void deletePacks(Collection<ResticId> packs) throws StorageException {
    confirmExclusive();
    delete(FileKind.PACK, packs);
    freedBytes += packs.stream().mapToLong(this::storedBytes).sum();
  }

  /// A whole backup may have run while the repository was too full for this lock.
  private void confirmExclusive() throws StorageException {
    lock.renew();
    if (!snapshots.containsAll(repository.list(FileKind.SNAPSHOT).keySet())) {
      throw new Busy(
          "a backup was added to %s during the prune; run it again".formatted(repository.name()));
    }
  }

  private long storedBytes(ResticId pack) {
    return index.storedPacks().getOrDefault(pack, 0L);
  }

  private void delete(FileKind kind, Collection<ResticId> files) throws StorageException {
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

  private PruneResult plannedResult() {
    long copiedBytes = toRewrite.stream().mapToLong(used::bytesIn).sum();
    long deletedBytes =
        Stream.concat(unused.stream(), toRewrite.stream().map(PackStatus::id))
            .mapToLong(this::storedBytes)
            .sum();
    return new PruneResult(
        unused.size() + toRewrite.size(), Math.max(0, deletedBytes - copiedBytes), copiedBytes);
  }

  private static Damaged refusal(ResticId snapshot, String reason) {
    return new Damaged(
        "nothing was pruned because backup %s is damaged: %s; repeat that backup, or forget it"
            .formatted(snapshot, reason));
  }
}
