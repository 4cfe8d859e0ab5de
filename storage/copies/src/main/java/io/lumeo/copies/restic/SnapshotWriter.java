package io.lumeo.copies.restic;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.copies.objects.ObjectLockRequest;
import io.lumeo.copies.restic.BlobIndex.BlobLocation;
import io.lumeo.copies.restic.BlobIndex.PackState;
import io.lumeo.copies.restic.BlobIndex.PackStatus;
import io.lumeo.storage.content.JobMemory;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Writes one snapshot. It holds a shared lock, so no prune can remove a blob that it has decided
/// to reuse. Not thread-safe.
///
/// Only blobs that are in no intact pack are uploaded. That includes the packs of an interrupted
/// writer, so repeating a backup resumes it.
public final class SnapshotWriter implements AutoCloseable {
  private static final int ENCODERS = Math.min(Runtime.getRuntime().availableProcessors() + 1, 8);

  /// What zstd leaves of the 67 characters of an ID in a tree, at most.
  private static final int COMPRESSED_ID_BYTES = 40;

  private final ResticRepository repository;
  private final RepositoryLock lock;
  private final ProgressMonitor progress;
  private final List<ResticSnapshot> snapshots;
  private final BlobIndex index;
  private final TaskPipeline encoders;
  private final PackWriter packs;

  /// The data blobs that are on their way into a pack.
  private final Set<ResticId> pending = new HashSet<>();

  /// The packs that hold the snapshot's blobs.
  private final Set<PackStatus> used = new HashSet<>();

  private SnapshotWriter(ResticRepository repository, RepositoryLock lock, ProgressMonitor progress)
      throws StorageException {
    this.repository = repository;
    this.lock = lock;
    this.progress = progress;
    snapshots = repository.snapshots().snapshots(); // before the index, which then covers them
    index = new BlobIndex(repository, BlobIndex.Mode.CHECKED, progress);
    encoders = TaskPipeline.forTransfer(ENCODERS, progress);
    packs = new PackWriter(repository, progress, this::onUploaded);
  }

  /// Locks the repository and reads its index.
  ///
  /// @param progress signals cancellation
  /// @throws StorageException.Busy if the repository is locked exclusively
  public static SnapshotWriter open(ResticRepository repository, ProgressMonitor progress)
      throws StorageException {
    var lock = RepositoryLock.shared(repository);
    try {
      return new SnapshotWriter(repository, lock, progress);
    } catch (StorageException | RuntimeException failure) {
      try (lock) {
        throw failure;
      }
    }
  }

  /// The snapshots that existed when the writer was opened, oldest first.
  public List<ResticSnapshot> snapshots() {
    return snapshots;
  }

  /// A reader of earlier snapshots that shares this writer's index.
  public BlobReader reader() {
    return new BlobReader(repository, index);
  }

  /// Declares that the snapshot refers to an existing data blob.
  ///
  /// @return false if the blob is gone or its pack is damaged; it must then be saved again
  /// @throws StorageException if the index must be read again, and that fails
  public boolean reuse(ResticId blob) throws StorageException {
    return reuse(BlobType.DATA, blob);
  }

  /// Starts saving a data blob.
  ///
  /// @param content not empty, and not modified afterwards
  /// @param onSaved receives its ID on the caller's thread, in order, and before [#awaitIds]
  ///   returns
  /// @throws StorageException if an upload has failed, the lock is lost, or the work is cancelled
  public void save(byte[] content, Consumer<ResticId> onSaved) throws StorageException {
    lock.renewIfDue();
    encoders.submit(() -> {
      var id = ResticId.of(content);
      if (!claim(id)) {
        return () -> onSaved.accept(id);
      }
      var compressed = new byte[(int) Zstd.compressBound(content.length)];
      long length = Zstd.compress(compressed, content, ResticRepository.ZSTD_LEVEL);
      boolean shrinks = !Zstd.isError(length) && length < content.length;
      var sealed =
          shrinks
              ? repository.key().encrypt(compressed, (int) length)
              : repository.key().encrypt(content);
      int uncompressedBytes = shrinks ? content.length : 0;
      return () -> {
        packs.add(BlobType.DATA, id, sealed, uncompressedBytes);
        onSaved.accept(id);
      };
    });
  }

  /// Waits until every call of [#save] has reported its ID.
  ///
  /// @throws StorageException if an upload has failed or the work is cancelled
  public void awaitIds() throws StorageException {
    encoders.awaitAll();
  }

  /// Saves a directory.
  ///
  /// @param nodes whose blobs were all saved or [reused][#reuse] by this writer
  /// @param time the modification time of its entries
  /// @throws StorageException if an upload has failed or the work is cancelled
  public ResticId saveTree(List<TreeNode> nodes, Instant time) throws StorageException {
    var digest = Sha256.newDigest();
    var length = new AtomicLong();
    byte[] sealed;
    long ids = nodes.stream().mapToLong(node -> node.content().size()).sum();
    try (var _ = JobMemory.reserve(2 * ids * COMPRESSED_ID_BYTES, "the blob list of the backup")) {
      sealed = encodeTree(nodes, time, digest, length);
    }
    var id = ResticId.read(digest.digest());
    if (!reuse(BlobType.TREE, id)) {
      packs.add(BlobType.TREE, id, sealed, Math.toIntExact(length.get()));
    }
    return id;
  }

  /// Completes the uploads and then writes the snapshot, unless an equal one exists.
  ///
  /// @param path what the snapshot holds; restic groups snapshots by host and path
  /// @throws StorageException if an upload has failed, the lock is lost, or the work is cancelled
  public ResticSnapshot commit(
      ResticId tree, Instant time, String host, String path, List<String> tags)
      throws StorageException {
    awaitIds();
    for (var pack : usedPacks()) {
      if (pack.state() == PackState.UNINDEXED) {
        lock.renewIfDue();
        packs.addToIndex(
            Pack.readHeader(repository, pack.id(), pack.sizeBytes())
                .orElseThrow(() ->
                    repository.damaged(
                        FileKind.PACK.key(pack.id()),
                        "has changed during the backup; run it again")));
      }
    }
    packs.flush();
    lock.renew();
    requireNoNewDamage();
    for (var snapshot : snapshots) {
      if (snapshot.tree().equals(tree)
          && hasTags(snapshot, tags)
          && repository.store().getRange(FileKind.SNAPSHOT.key(snapshot.id()), 0, 1).isPresent()) {
        return snapshot;
      }
    }

    var id =
        repository.save(
            FileKind.SNAPSHOT,
            Map.of(
                "time",
                time,
                "tree",
                tree.toString(),
                "paths",
                List.of(path),
                "hostname",
                host,
                "username",
                LocalProcess.USER,
                "tags",
                tags));
    lock.renew(); // confirms that no prune started before the snapshot was written
    repository.reserveSpace(index.packs().stream().mapToLong(PackStatus::sizeBytes).sum());
    return new ResticSnapshot(id, time, tree, host, tags);
  }

  /// Protects with Object Lock everything that is needed to restore the committed snapshot.
  ///
  /// @throws StorageException if the store has no Object Lock or rejects a request
  public void retain(ResticSnapshot snapshot, ObjectLockRequest retention) throws StorageException {
    var retainer = repository.store().retainer(retention);
    var sizes = new LinkedHashMap<String, Long>();
    sizes.put(ResticRepository.CONFIG, 0L);
    sizes.put(FileKind.SNAPSHOT.key(snapshot.id()), 0L);
    for (var kind : List.of(FileKind.KEY, FileKind.INDEX)) {
      repository.list(kind).values().forEach(file -> sizes.put(file.key(), file.sizeBytes()));
    }
    usedPacks().forEach(pack -> sizes.put(FileKind.PACK.key(pack.id()), pack.sizeBytes()));
    long totalBytes = sizes.values().stream().mapToLong(Long::longValue).sum();
    try (var requests = new TaskPipeline(2 * ResticRepository.PARALLEL_REQUESTS, progress)) {
      long done = 0;
      for (var object : sizes.entrySet()) {
        lock.renewIfDue();
        done += object.getValue();
        progress.report("lock", done, totalBytes);

        requests.submit(() -> {
          retainer.retain(object.getKey());
          return () -> {};
        });
      }
      requests.awaitAll();
    }
  }

  /// The bytes uploaded in packs so far.
  public long sentBytes() {
    return packs.sentBytes();
  }

  /// Stops the uploads and releases the lock.
  @Override
  public void close() throws StorageException {
    try (lock;
        index;
        packs) {
      encoders.close();
    }
  }

  /// A verification can run at the same time as a backup.
  private void requireNoNewDamage() throws StorageException {
    var markers = repository.list(FileKind.DAMAGE_MARKER);
    for (var pack : usedPacks()) {
      if (markers.containsKey(pack.id())) {
        throw repository.damaged(
            FileKind.PACK.key(pack.id()), "was found damaged during the backup; run it again");
      }
    }
  }

  /// The buffer is sized in advance and encrypted without a copy, because it can take 80 MB.
  private byte[] encodeTree(
      List<TreeNode> nodes, Instant time, MessageDigest digest, AtomicLong length)
      throws StorageException {
    var compressed =
        new ByteArrayOutputStream(
            nodes.stream().mapToInt(node -> COMPRESSED_ID_BYTES * node.content().size()).sum()) {
          byte[] encrypt() {
            return repository.key().encrypt(buf, count);
          }
        };
    try {
      TreeCodec.write(
          nodes,
          time,
          new DigestOutputStream(
              new ZstdOutputStreamNoFinalizer(compressed, ResticRepository.ZSTD_LEVEL), digest) {
            @Override
            public void write(byte[] bytes, int offset, int count) throws IOException {
              length.addAndGet(count);
              super.write(bytes, offset, count);
            }
          });
    } catch (IOException e) {
      throw StorageException.withContext("compress a tree", e);
    }
    return compressed.encrypt();
  }

  /// Users may add tags of their own. One more of Lumeo's, such as a policy's, makes it another
  /// backup.
  private static boolean hasTags(ResticSnapshot snapshot, List<String> tags) {
    return snapshot.tags().stream()
        .filter(tag -> tags.contains(tag) || tag.startsWith("lumeo."))
        .collect(Collectors.toSet())
        .equals(Set.copyOf(tags));
  }

  /// Returns whether the caller must upload the blob.
  private synchronized boolean claim(ResticId blob) throws StorageException {
    return !reuse(blob) && pending.add(blob);
  }

  private synchronized boolean reuse(BlobType type, ResticId blob) throws StorageException {
    var pack =
        index.locate(type, blob).stream()
            .findFirst()
            .map(BlobLocation::pack)
            .filter(found -> found.state().isIntact());
    pack.ifPresent(used::add);
    return pack.isPresent();
  }

  private synchronized void onUploaded(Pack pack) throws StorageException {
    index.add(pack);
    used.add(new PackStatus(pack.id(), pack.sizeBytes(), PackState.INDEXED));
    pack.entries().forEach(entry -> pending.remove(entry.id()));
  }

  private synchronized List<PackStatus> usedPacks() {
    return List.copyOf(used);
  }
}
