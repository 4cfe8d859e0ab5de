package io.lumeo.copies.buckets;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.copies.buckets.DirectoryBackupIndex.FilePiece;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.CommandFailed;
import io.lumeo.storage.StorageSystemException.NotFound;
import java.io.StreamCorruptedException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/// A repository of directory backups in an object store, deduplicated by piece. A directory exists
/// once its [DirectoryBackupIndex] is written, and is immutable. `docs/design/bucket-backups.md`
/// specifies the format. Safe for concurrent use by threads and processes.
public final class DirectoryBackupRepository {
  private static final String DIRECTORIES = "directories/";
  private static final String PIECES = "pieces/";

  private final ObjectStore store;
  private final DamagedObjectTracker damage;
  private final InstantSource clock;
  private final RandomGenerator random;

  /// Creates the repository without contacting the store.
  ///
  /// @param clock times lock renewals
  /// @param random generates lock names
  public DirectoryBackupRepository(ObjectStore store, InstantSource clock, RandomGenerator random) {
    this.store = store;
    this.damage = new DamagedObjectTracker(store, PIECES);
    this.clock = clock;
    this.random = random;
  }

  /// Lists the names of all directories.
  ///
  /// @throws StorageSystemException if the store cannot be listed
  public List<String> names() throws StorageSystemException {
    return store.list(DIRECTORIES).stream()
        .map(it -> it.key().substring(DIRECTORIES.length()))
        .toList();
  }

  /// Reads the index of a directory.
  ///
  /// @throws NotFound if there is no such directory
  /// @throws CommandFailed if it is damaged
  public DirectoryBackupIndex index(String name) throws StorageSystemException {
    var bytes =
        store
            .get(DIRECTORIES + name, DirectoryBackupIndex.MAX_BYTES)
            .orElseThrow(
                () -> new NotFound("%s has no backup named %s".formatted(store.name(), name)));
    return DirectoryBackupIndex.decode(bytes).orElseThrow(() -> damaged(DIRECTORIES + name));
  }

  /// Reads and verifies a piece.
  ///
  /// @throws CommandFailed if it is missing or damaged; the next upload then sends it again
  public byte[] read(FilePiece piece) throws StorageSystemException {
    return damage.read(piece.checksum(), piece.sizeBytes());
  }

  /// Lists the size of each stored piece by checksum, without reading any.
  ///
  /// @throws StorageSystemException if the store cannot be listed
  public Map<String, Long> storedPieces() throws StorageSystemException {
    var sizes = new HashMap<String, Long>();
    for (var object : store.list(PIECES)) {
      var checksum = object.key().substring(PIECES.length());
      if (BackupRepository.CHECKSUM.matcher(checksum).matches()) {
        sizes.put(checksum, object.sizeBytes());
      }
    }
    return sizes;
  }

  /// Starts uploading a new directory.
  ///
  /// @param progress signals cancellation
  /// @throws StorageSystemException.Busy if a deletion is running
  public Upload beginUpload(ProgressMonitor progress) throws StorageSystemException {
    var lock = BackupRepositoryLock.acquire(store, BackupRepositoryLock.Kind.COPY, clock, random);
    try {
      return new Upload(lock, storedPieces(), damage.list(), new ObjectRequestPipeline(progress));
    } catch (StorageSystemException failure) {
      try (lock) {
        throw failure;
      }
    }
  }

  /// Deletes directories and all unreferenced pieces, including those of failed uploads. After a
  /// partial failure all other directories are intact, and the next call frees the rest.
  ///
  /// @throws StorageSystemException.Busy if an upload or another deletion is running
  /// @throws CommandFailed if the index of another directory is damaged; nothing is deleted
  public void delete(Collection<String> names, ProgressMonitor progress)
      throws StorageSystemException {
    try (var lock =
            BackupRepositoryLock.acquire(store, BackupRepositoryLock.Kind.DELETE, clock, random);
        var requests = new ObjectRequestPipeline(progress)) {
      var garbage = storedPieces().keySet();
      for (var other : names()) {
        if (!names.contains(other)) {
          index(other).files().values().stream()
              .flatMap(List::stream)
              .forEach(piece -> garbage.remove(piece.checksum()));
          lock.renewIfDue();
        }
      }
      lock.renew();
      for (var name : names) {
        store.delete(DIRECTORIES + name);
      }
      int done = 0;
      for (var checksum : garbage) {
        lock.renewIfDue();
        progress.report("free", done++, garbage.size());
        requests.submit(() -> {
          store.delete(PIECES + checksum);
          return () -> {};
        });
      }
      requests.awaitAll();
      for (var checksum : damage.list()) {
        if (garbage.contains(checksum)) {
          damage.clear(checksum);
        }
      }
    }
  }

  private CommandFailed damaged(String key) {
    var text =
        "%s/%s is missing or damaged; delete that object if it exists, and take a new backup"
            .formatted(store.name(), key);
    return new StorageSystemException.Damaged(text, new StreamCorruptedException(key));
  }

  /// An upload in progress. If it is abandoned, its pieces remain and are not sent again. Not
  /// thread-safe.
  public final class Upload implements AutoCloseable {
    private final BackupRepositoryLock lock;
    private final Map<String, Long> stored;
    private final Set<String> damaged;
    private final ObjectRequestPipeline requests;
    private final TreeMap<String, List<FilePiece>> files = new TreeMap<>();

    private Upload(
        BackupRepositoryLock lock,
        Map<String, Long> stored,
        Set<String> damaged,
        ObjectRequestPipeline requests) {
      stored.keySet().removeAll(damaged);
      this.damaged = damaged;
      this.lock = lock;
      this.stored = stored;
      this.requests = requests;
    }

    /// Starts uploading a piece, unless the store already has it.
    ///
    /// @param content 1 to [DirectoryBackupIndex#PIECE_BYTES] bytes; must not be modified
    ///   afterwards
    /// @throws StorageSystemException if an earlier request failed, the lock was lost or the upload
    ///   is cancelled
    public FilePiece send(byte[] content) throws StorageSystemException {
      lock.renewIfDue();
      var piece = new FilePiece(Sha256.hex(content), content.length);
      if (!has(piece)) {
        stored.put(piece.checksum(), (long) content.length);
        requests.submit(() -> {
          store.put(PIECES + piece.checksum(), content);
          if (damaged.contains(piece.checksum())) {
            damage.clear(piece.checksum());
          }
          return () -> {};
        });
      }
      return piece;
    }

    /// Adds a file if each of its pieces is in the store or has been [sent][#send].
    ///
    /// @return whether the file was added
    /// @throws StorageSystemException if the lock cannot be renewed
    public boolean add(String path, List<FilePiece> pieces) throws StorageSystemException {
      lock.renewIfDue();
      boolean complete = pieces.stream().allMatch(this::has);
      if (complete) {
        files.put(path, new ArrayList<>(pieces));
      }
      return complete;
    }

    /// Waits for all pieces, then writes the index, which makes the directory visible.
    ///
    /// @throws StorageSystemException if a request failed, the lock was lost or the index is too
    ///   large
    public void publish(String name) throws StorageSystemException {
      requests.awaitAll();
      var index = new DirectoryBackupIndex(files).encode();
      if (index.length > DirectoryBackupIndex.MAX_BYTES) {
        throw new StorageSystemException.Unsupported(
            ("backup %s has too many chunks to be stored in a bucket; back up to a"
                    + " directory instead")
                .formatted(name));
      }
      lock.renew();
      store.put(DIRECTORIES + name, index);
      lock.renew();
    }

    @Override
    public void close() throws StorageSystemException {
      try (lock) {
        requests.close();
      }
    }

    private boolean has(FilePiece piece) {
      return stored.getOrDefault(piece.checksum(), -1L) == piece.sizeBytes();
    }
  }
}
