package io.lumeo.copies.restic;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.objects.ObjectStore.ObjectSummary;
import io.lumeo.copies.restic.IndexCache.PackSize;
import io.lumeo.storage.content.JobMemory;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Finds the copies of a repository's blobs. The blobs are in an [IndexCache], which is replaced
/// whenever it fails. The state of the packs always comes from the repository. Thread-safe.
final class BlobIndex implements AutoCloseable {
  /// The number of indexes that are being read, which share [#BATCH_BLOBS].
  private static final AtomicInteger LOADING = new AtomicInteger();

  /// All batches take about an eighth of the heap. Each one rewrites most pages of the cache.
  private static final long BATCH_BLOBS = Math.min(Runtime.getRuntime().maxMemory() >> 10, 2 << 20);

  private static final long BYTES_PER_PACK = 200;
  private static final long BYTES_PER_ROW = 48;

  /// A cache with fewer obsolete packs or index files is not worth replacing.
  private static final int MIN_OBSOLETE = 1000;

  private final ResticRepository repository;
  private final ProgressMonitor progress;
  private final Mode mode;
  private final Map<ResticId, ObjectSummary> files;
  private final Set<ResticId> markers;
  private final Map<ResticId, Long> stored = new HashMap<>();
  private final Map<ResticId, PackStatus> packs = new HashMap<>();
  private final Map<ResticId, String> unreadableFiles = new HashMap<>();

  /// The first is in use.
  private final Deque<CacheLocation> locations;

  private @Nullable IndexCache cache;

  /// How much is read from the repository.
  enum Mode {
    /// Only new index files. A copy that is found may have been pruned.
    UNCHECKED,
    /// Also the list of packs, and the headers of those that are in no index file.
    CHECKED,
    /// Like `CHECKED`, after discarding the cache.
    REBUILT,
    /// Everything, into a database that is not shared.
    UNCACHED
  }

  /// The state of a pack, best first.
  enum PackState {
    INDEXED,
    /// Complete, but in no index file: its writer is still running, or was interrupted.
    UNINDEXED,
    /// It has the wrong size, or a damage marker. Some of its blobs may be intact.
    DAMAGED,
    MISSING;

    boolean isIntact() {
      return this == INDEXED || this == UNINDEXED;
    }
  }

  /// @param sizeBytes the size that it should have
  record PackStatus(ResticId id, long sizeBytes, PackState state) {}

  /// @param position its number within the pack
  record BlobLocation(PackStatus pack, int position, PackEntry entry) {}

  private enum CacheLocation {
    EXISTING_FILE,
    NEW_FILE,
    TEMPORARY_FILE,
    MEMORY
  }

  private interface CacheCall<T> {
    T run(IndexCache cache) throws SQLException;
  }

  BlobIndex(ResticRepository repository, Mode mode, ProgressMonitor progress)
      throws StorageException {
    this.repository = repository;
    this.mode = mode;
    this.progress = progress;
    files = repository.list(FileKind.INDEX);
    markers = new HashSet<>(repository.list(FileKind.DAMAGE_MARKER).keySet());
    if (mode != Mode.UNCHECKED) {
      var listed = repository.list(FileKind.PACK);
      JobMemory.require(BYTES_PER_PACK * listed.size(), "the index of " + repository.name());
      listed.forEach((id, file) -> stored.put(id, file.sizeBytes()));
    }
    var first =
        switch (mode) {
          case UNCHECKED, CHECKED -> CacheLocation.EXISTING_FILE;
          case REBUILT -> CacheLocation.NEW_FILE;
          case UNCACHED -> CacheLocation.TEMPORARY_FILE;
        };
    locations = new ArrayDeque<>(EnumSet.range(first, CacheLocation.MEMORY));
    var _ = withCache(opened -> opened);
  }

  /// The copies of a blob, best first.
  synchronized List<BlobLocation> locate(BlobType type, ResticId id) throws StorageException {
    var copies = new ArrayList<BlobLocation>();
    for (var blob : withCache(opened -> opened.find(type, id))) {
      var pack =
          mode == Mode.UNCHECKED
              ? status(blob.pack(), PackState.INDEXED)
              : packs.get(blob.pack().id());
      if (pack != null && pack.sizeBytes() == blob.pack().sizeBytes()) {
        copies.add(new BlobLocation(pack, blob.position(), blob.entry()));
      }
    }
    copies.sort(Comparator.comparing(copy -> copy.pack().state()));
    return copies;
  }

  /// All blobs of a pack, by position. Requires [Mode#UNCACHED].
  synchronized List<BlobLocation> blobsOf(PackStatus pack) throws StorageException {
    var entries = withCache(opened -> opened.pack(pack.id(), pack.sizeBytes())).entries();
    return IntStream.range(0, entries.size())
        .mapToObj(position -> new BlobLocation(pack, position, entries.get(position)))
        .toList();
  }

  /// Adds a pack that the caller has uploaded, and will list in an index file.
  synchronized void add(Pack pack) throws StorageException {
    var _ =
        withCache(opened -> {
          opened.add(List.of(pack), Map.of());
          return pack;
        });
    packs.put(pack.id(), new PackStatus(pack.id(), pack.sizeBytes(), PackState.INDEXED));
  }

  /// Keeps writers from reusing the blobs of a pack, and returns whether the damage is new.
  synchronized boolean markDamaged(PackStatus pack) {
    packs.put(pack.id(), new PackStatus(pack.id(), pack.sizeBytes(), PackState.DAMAGED));
    return markers.add(pack.id());
  }

  synchronized List<PackStatus> packs() {
    return List.copyOf(packs.values());
  }

  /// The packs and index files that are marked as damaged.
  synchronized Set<ResticId> markers() {
    return Set.copyOf(markers);
  }

  /// An error message for each index file that was found damaged.
  synchronized Map<ResticId, String> unreadableFiles() {
    return Map.copyOf(unreadableFiles);
  }

  Mode mode() {
    return mode;
  }

  Set<ResticId> files() {
    return files.keySet();
  }

  /// The actual sizes of the packs that existed at the start.
  Map<ResticId, Long> storedPacks() {
    return stored;
  }

  /// Closes the database. A later call opens it again.
  @Override
  public synchronized void close() {
    if (cache != null) {
      cache.close();
      cache = null;
    }
  }

  private <T> T withCache(CacheCall<T> call) throws StorageException {
    while (true) {
      try {
        if (cache == null) {
          cache = new IndexCache(database(), repository.key(), mode == Mode.UNCACHED);
          LOADING.incrementAndGet();
          try {
            load(cache);
          } finally {
            LOADING.decrementAndGet();
          }
        }
        return call.run(cache);
      } catch (SQLException e) {
        close();
        abandonLocation(e);
      } catch (StorageException e) {
        close();
        throw e;
      }
    }
  }

  private IndexCache.Database database() {
    return switch (locations.getFirst()) {
      case EXISTING_FILE -> cacheFile(false);
      case NEW_FILE -> cacheFile(true);
      case TEMPORARY_FILE -> IndexCache.Database.TEMPORARY;
      case MEMORY -> IndexCache.Database.IN_MEMORY;
    };
  }

  private IndexCache.Database cacheFile(boolean replace) {
    var name =
        HexFormat.of()
            .formatHex(
                repository.key().cacheMac().doFinal(repository.name().getBytes(UTF_8)), 0, 16);
    return repository
        .store()
        .cacheDirectory()
        .database(name, replace)
        .map(IndexCache.Database::of)
        .orElse(IndexCache.Database.TEMPORARY);
  }

  private void abandonLocation(SQLException failure) throws CommandFailed {
    var message =
        "cannot cache the index of %s: %s".formatted(repository.name(), failure.getMessage());
    if (locations.size() == 1) {
      throw new CommandFailed(message + "; check the free memory and disk space", failure);
    }
    if (locations.removeFirst() == CacheLocation.NEW_FILE) {
      var _ = cacheFile(true); // it may have filled its disk
      System.getLogger(BlobIndex.class.getName())
          .log(System.Logger.Level.WARNING, message + "; set LUMEO_CACHE_DIR to another directory");
    }
  }

  private void load(IndexCache target) throws SQLException, StorageException {
    var cached = target.files();
    if (mode == Mode.CHECKED
        && locations.getFirst() == CacheLocation.EXISTING_FILE
        && (target.packCount() > 2L * stored.size() + MIN_OBSOLETE
            || cached.size() > 4L * files.size() + MIN_OBSOLETE)) {
      throw new SQLException("most of the cache is obsolete");
    }
    var batch = new Batch(target);
    try (var requests = new TaskPipeline(4, progress)) {
      long totalBytes = files.values().stream().mapToLong(ObjectSummary::sizeBytes).sum();
      long doneBytes = 0;
      for (var file : files.entrySet()) {
        var summary = file.getValue();
        var version =
            file.getKey() + " " + summary.sizeBytes() + " " + summary.modifiedAt().toEpochMilli();
        doneBytes += summary.sizeBytes();
        if (!cached.contains(version) || markers.contains(file.getKey())) {
          progress.report("read the index", doneBytes, totalBytes);
          requests.submit(() -> readFile(file.getKey(), version, batch));
          batch.flushIfFull();
        } else if (mode != Mode.UNCHECKED) {
          JobMemory.require(0, "the index of " + repository.name());
          target.packsOf(version).forEach(pack -> register(pack, PackState.INDEXED));
        }
      }
      requests.awaitAll();
    }
    readUnindexedPacks(batch);
    batch.flush();
  }

  private TaskPipeline.Completion readFile(ResticId id, String version, Batch batch)
      throws StorageException {
    try {
      var content = repository.load(FileKind.INDEX, id, Pack::fromIndex);
      return () -> content.ifPresent(listed -> batch.addFile(version, listed));
    } catch (Damaged e) {
      return () -> unreadableFiles.put(id, e.getMessage());
    }
  }

  private void readUnindexedPacks(Batch batch) throws SQLException, StorageException {
    try (var requests = new TaskPipeline(ResticRepository.PARALLEL_REQUESTS, progress)) {
      for (var file : stored.entrySet()) {
        var known = packs.get(file.getKey());
        if (known == null || known.state() != PackState.INDEXED) {
          requests.submit(() -> {
            var header = Pack.readHeader(repository, file.getKey(), file.getValue());
            return () -> header.ifPresent(pack -> batch.add(pack, PackState.UNINDEXED));
          });
          batch.flushIfFull();
        }
      }
      requests.awaitAll();
    }
  }

  /// An index file may list only the first blobs of a pack, so the longest description wins.
  private void register(PackSize pack, PackState ifIntact) {
    if (mode != Mode.UNCHECKED) {
      packs.merge(
          pack.id(),
          status(pack, ifIntact),
          (known, other) -> other.sizeBytes() > known.sizeBytes() ? other : known);
    }
  }

  private PackStatus status(PackSize pack, PackState ifIntact) {
    long actualBytes =
        mode == Mode.UNCHECKED ? pack.sizeBytes() : stored.getOrDefault(pack.id(), -1L);
    var ifStored =
        actualBytes != pack.sizeBytes() || markers.contains(pack.id())
            ? PackState.DAMAGED
            : ifIntact;
    return new PackStatus(
        pack.id(), pack.sizeBytes(), actualBytes < 0 ? PackState.MISSING : ifStored);
  }

  /// The packs and index files of the cache's next transaction.
  private final class Batch {
    private final IndexCache target;
    private final List<Pack> newPacks = new ArrayList<>();
    private final Map<String, List<Pack>> newFiles = new HashMap<>();
    private long blobs;

    Batch(IndexCache target) {
      this.target = target;
    }

    void addFile(String version, List<Pack> listed) {
      newFiles.put(version, listed);
      listed.forEach(pack -> add(pack, PackState.INDEXED));
    }

    void add(Pack pack, PackState ifIntact) {
      register(new PackSize(pack.id(), pack.sizeBytes()), ifIntact);
      newPacks.add(pack);
      blobs += pack.entries().size();
    }

    void flushIfFull() throws SQLException, StorageException {
      if (blobs >= BATCH_BLOBS / LOADING.get()) {
        flush();
      }
    }

    void flush() throws SQLException, StorageException {
      JobMemory.require(BYTES_PER_ROW * blobs, "the index of " + repository.name());
      target.add(newPacks, newFiles);
      newPacks.clear();
      newFiles.clear();
      blobs = 0;
    }
  }
}
