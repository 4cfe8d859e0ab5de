package io.lumeo.copies.buckets;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.copies.buckets.DirectoryIndex.Piece;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.CommandFailed;
import io.lumeo.storage.StorageFailure.NotFound;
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
/// once its [DirectoryIndex] is written, and is immutable. `docs/design/bucket-backups.md`
/// specifies the format. Safe for concurrent use by threads and processes.
public final class BucketDirectories {
  private static final String DIRECTORIES = "directories/";
  private static final String PIECES = "pieces/";

  private final ObjectStore store;
  private final DamageMarkers damage;
  private final InstantSource clock;
  private final RandomGenerator random;

  /// Creates the repository without contacting the store.
  ///
  /// @param clock times lock renewals
  /// @param random generates lock names
  public BucketDirectories(ObjectStore store, InstantSource clock, RandomGenerator random) {
    this.store = store;
    this.damage = new DamageMarkers(store, PIECES);
    this.clock = clock;
    this.random = random;
  }

  /// Lists the names of all directories.
  ///
  /// @throws StorageFailure if the store cannot be listed
  public List<String> names() throws StorageFailure {
    return store.list(DIRECTORIES).stream()
        .map(it -> it.key().substring(DIRECTORIES.length()))
        .toList();
  }

  /// Reads the index of a directory.
  ///
  /// @throws NotFound if there is no such directory
  /// @throws CommandFailed if it is damaged
  public DirectoryIndex index(String name) throws StorageFailure {
    var bytes =
        store
            .get(DIRECTORIES + name, DirectoryIndex.MAX_BYTES)
            .orElseThrow(() -> new NotFound("%s has no %s".formatted(store.name(), name)));
    return DirectoryIndex.decode(bytes).orElseThrow(() -> damaged(DIRECTORIES + name));
  }

  /// Reads and verifies a piece.
  ///
  /// @throws CommandFailed if it is missing or damaged; the next upload then sends it again
  public byte[] read(Piece piece) throws StorageFailure {
    return damage.read(piece.sum(), piece.sizeBytes());
  }

  /// Lists the size of each stored piece by checksum, without reading any.
  ///
  /// @throws StorageFailure if the store cannot be listed
  public Map<String, Long> storedPieces() throws StorageFailure {
    var sizes = new HashMap<String, Long>();
    for (var object : store.list(PIECES)) {
      var sum = object.key().substring(PIECES.length());
      if (Bucket.SUM.matcher(sum).matches()) {
        sizes.put(sum, object.sizeBytes());
      }
    }
    return sizes;
  }

  /// Starts uploading a new directory.
  ///
  /// @param progress signals cancellation
  /// @throws StorageFailure.Busy if a deletion is running
  public Upload begin(ProgressMonitor progress) throws StorageFailure {
    var lock = BucketLock.take(store, BucketLock.Kind.COPY, clock, random);
    try {
      return new Upload(lock, storedPieces(), damage.list(), new Requests(progress));
    } catch (StorageFailure failure) {
      try (lock) {
        throw failure;
      }
    }
  }

  /// Deletes directories and all unreferenced pieces, including those of failed uploads. After a
  /// partial failure all other directories are intact, and the next call frees the rest.
  ///
  /// @throws StorageFailure.Busy if an upload or another deletion is running
  /// @throws CommandFailed if the index of another directory is damaged; nothing is deleted
  public void delete(Collection<String> names, ProgressMonitor progress) throws StorageFailure {
    try (var lock = BucketLock.take(store, BucketLock.Kind.DELETE, clock, random);
        var requests = new Requests(progress)) {
      var garbage = storedPieces().keySet();
      for (var other : names()) {
        if (!names.contains(other)) {
          index(other).files().values().stream()
              .flatMap(List::stream)
              .forEach(piece -> garbage.remove(piece.sum()));
          lock.keep();
        }
      }
      lock.renew();
      for (var name : names) {
        store.delete(DIRECTORIES + name);
      }
      int done = 0;
      for (var sum : garbage) {
        lock.keep();
        progress.report("free", done++, garbage.size());
        requests.submit(() -> {
          store.delete(PIECES + sum);
          return () -> {};
        });
      }
      requests.finish();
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
    return new StorageFailure.Damaged(text, new StreamCorruptedException(key));
  }

  /// An upload in progress. If it is abandoned, its pieces remain and are not sent again. Not
  /// thread-safe.
  public final class Upload implements AutoCloseable {
    private final BucketLock lock;
    private final Map<String, Long> stored;
    private final Set<String> damaged;
    private final Requests requests;
    private final TreeMap<String, List<Piece>> files = new TreeMap<>();

    private Upload(
        BucketLock lock, Map<String, Long> stored, Set<String> damaged, Requests requests) {
      stored.keySet().removeAll(damaged);
      this.damaged = damaged;
      this.lock = lock;
      this.stored = stored;
      this.requests = requests;
    }

    /// Starts uploading a piece, unless the store already has it.
    ///
    /// @param content 1 to [DirectoryIndex#PIECE_BYTES] bytes; must not be modified afterwards
    /// @throws StorageFailure if an earlier request failed, the lock was lost or the upload is
    ///     cancelled
    public Piece send(byte[] content) throws StorageFailure {
      lock.keep();
      var piece = new Piece(Sha256.hex(content), content.length);
      if (!has(piece)) {
        stored.put(piece.sum(), (long) content.length);
        requests.submit(() -> {
          store.put(PIECES + piece.sum(), content);
          if (damaged.contains(piece.sum())) {
            damage.clear(piece.sum());
          }
          return () -> {};
        });
      }
      return piece;
    }

    /// Adds a file if each of its pieces is in the store or has been [sent][#send].
    ///
    /// @return whether the file was added
    /// @throws StorageFailure if the lock cannot be renewed
    public boolean add(String path, List<Piece> pieces) throws StorageFailure {
      lock.keep();
      boolean whole = pieces.stream().allMatch(this::has);
      if (whole) {
        files.put(path, new ArrayList<>(pieces));
      }
      return whole;
    }

    /// Waits for all pieces, then writes the index, which makes the directory visible.
    ///
    /// @throws StorageFailure if a request failed, the lock was lost or the index is too large
    public void publish(String name) throws StorageFailure {
      requests.finish();
      var index = new DirectoryIndex(files).encode();
      if (index.length > DirectoryIndex.MAX_BYTES) {
        throw new StorageFailure.Unsupported(
            "%s has too many pieces for a bucket; back up to a directory instead".formatted(name));
      }
      lock.renew();
      store.put(DIRECTORIES + name, index);
      lock.renew();
    }

    @Override
    public void close() throws StorageFailure {
      try (lock) {
        requests.close();
      }
    }

    private boolean has(Piece piece) {
      return stored.getOrDefault(piece.sum(), -1L) == piece.sizeBytes();
    }
  }
}
