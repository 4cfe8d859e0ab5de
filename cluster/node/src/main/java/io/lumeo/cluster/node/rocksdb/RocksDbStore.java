package io.lumeo.cluster.node.rocksdb;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.common.DurableFiles;
import io.lumeo.common.Sha256;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Checkpoint;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Slice;
import org.rocksdb.SstFileWriter;
import org.rocksdb.Status;

/// A [KeyValueStore] in RocksDB. Thread-safe.
///
/// The database is a disposable working copy without a write-ahead log. It starts empty or from
/// hard links to a checkpoint, and the Raft log supplies the rest. It is created by the first
/// write, so a cluster without files has none.
public final class RocksDbStore implements KeyValueStore, Closeable {
  /// The files that a checkpoint needs.
  private static final String STATE_FILES = "{*.sst,CURRENT,MANIFEST-*[0-9][0-9]}";

  /// Lists them with their sizes and, except for table files, their CRC32C. RocksDB opens a
  /// truncated manifest as an older state, and a flipped bit in it can cause an endless loop.
  private static final String CONTENTS = "CONTENTS";

  /// RocksDB reports no error number, and the C library translates its text. A failed read of an
  /// open file is therefore damage whatever the text: ENOSPC, EMFILE and EACCES arise only from
  /// opening and writing.
  private static final Pattern UNREADABLE =
      Pattern.compile(
          "While pread offset|While reading file sequentially"
              + "|While open a file for random read.*(Input/output error|Structure needs cleaning)");

  private static final long MIN_FREE_BYTES = 256 << 20;

  /// The size of the table files, and the free space on their file system.
  public record DiskUsage(long sizeBytes, long freeBytes) {
    /// The free space that new files may not use. Compaction rewrites files that the last
    /// checkpoints still hold.
    public long reserveBytes() {
      return Math.max(MIN_FREE_BYTES, sizeBytes / 4);
    }

    /// Whether less than the reserve is free.
    public boolean isNearlyFull() {
      return freeBytes < reserveBytes();
    }
  }

  /// A call to the open database.
  private interface Call<T> {
    T run() throws RocksDBException;
  }

  private final Path database;

  /// Exists from the detection of damage until the checkpoint has been verified.
  private final Path damageMarker;

  private final Consumer<Throwable> onFailure;
  private final RocksDbOptions options;

  /// Native calls hold the read lock, so that the database cannot be closed under them.
  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

  private final Set<View> snapshots = ConcurrentHashMap.newKeySet();
  private volatile View live = new View(null, null);
  private boolean isClosed;
  private boolean usesSymbolicLinks;

  /// Creates an empty store.
  ///
  /// @param directory on the file system of the checkpoints; its content is replaced
  /// @param onFailure called with the reason if a read or write fails; the process must restart
  /// @throws StorageException.Unsupported if the native library cannot be loaded
  public RocksDbStore(Path directory, Consumer<Throwable> onFailure) throws IOException {
    this.database = directory.resolve("db");
    this.damageMarker = directory.resolve("damaged");
    this.onFailure = onFailure;
    this.options = RocksDbOptions.create();
  }

  /// Creates an empty store for short use, on any file system. It only reads the checkpoint that it
  /// restores, which must outlive it, and takes space only for later changes.
  ///
  /// @throws StorageException.Unsupported if the native library cannot be loaded
  public static RocksDbStore temporary(Path directory) throws IOException {
    var store = new RocksDbStore(directory, _ -> {}); // the failing call also throws
    store.usesSymbolicLinks = true;
    store.options.existing.setDisableAutoCompactions(true);
    return store;
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return live.get(key);
  }

  @Override
  public List<Row> scan(byte[] from, byte[] to, int limit) {
    return live.scan(from, to, limit);
  }

  @Override
  public void put(byte[] key, byte[] value) {
    var view = writable();
    var _ =
        view.call(() -> {
          view.db().put(options.write, key, value);
          return true;
        });
  }

  @Override
  public void delete(byte[] key) {
    var view = writable();
    var _ =
        view.call(() -> {
          view.db().delete(options.write, key);
          return true;
        });
  }

  @Override
  public void clear() {
    try {
      exclusively(this::discard);
    } catch (IOException e) {
      throw fail(e);
    }
  }

  @Override
  public Snapshot snapshot() {
    var view = live;
    return view.db == null
        ? view
        : view.call(() -> {
          var snapshot = new View(view.db, view.db().getSnapshot());
          snapshots.add(snapshot);
          return snapshot;
        });
  }

  @Override
  public boolean isNearlyFull() {
    var usage = diskUsage();
    return live.db != null && usage.isNearlyFull();
  }

  /// Measures the store, and may wait for the disk.
  public DiskUsage diskUsage() {
    lock.readLock().lock();
    try {
      var view = live;
      var existing = database.toAbsolutePath();
      while (Files.notExists(existing)) {
        existing = existing.resolveSibling("");
      }
      return new DiskUsage(
          view.db == null || isClosed
              ? 0
              : view.call(() -> view.db().getLongProperty("rocksdb.live-sst-files-size")),
          existing.toFile().getUsableSpace());
    } finally {
      lock.readLock().unlock();
    }
  }

  /// Adds rows as one table file, which is much faster than [#put] for a bulk load.
  ///
  /// @param rows at least one, in ascending order
  public void ingest(Iterator<Row> rows) {
    var view = writable();
    var file = database.resolve("ingested").toString();
    var _ =
        view.call(() -> {
          try (var environment = new EnvOptions();
              var writer = new SstFileWriter(environment, options.existing);
              var ingestion = new IngestExternalFileOptions()) {
            writer.open(file);
            while (rows.hasNext()) {
              var row = rows.next();
              writer.put(row.key(), row.value());
            }
            writer.finish();
            view.db().ingestExternalFile(List.of(file), ingestion.setMoveFiles(true));
            return true;
          }
        });
  }

  /// Creates a durable directory with the current rows, or nothing if there is no database.
  public void checkpoint(Path target) throws IOException {
    var view = live;
    if (view.db == null) {
      return;
    }
    try {
      var _ =
          view.locked(() -> {
            try (var checkpoint = Checkpoint.create(view.db())) {
              checkpoint.createCheckpoint(target.toString());
              return true;
            }
          });
    } catch (RocksDBException e) {
      var failure = describe(e);
      if (failure instanceof StorageException.Damaged) {
        var _ = fail(failure); // no later checkpoint could succeed
      }
      throw failure;
    }
    DurableFiles.write(target.resolve(CONTENTS), listContents(target));
  }

  /// Replaces the rows with those of a checkpoint, or with none if it does not exist.
  ///
  /// @throws StorageException.Damaged if the checkpoint is damaged
  public void restore(Path checkpoint) throws IOException {
    exclusively(() -> {
      discard();
      if (Files.exists(checkpoint)) {
        requireComplete(checkpoint);
        link(checkpoint);
        open(options.existing);
      }
      if (Files.exists(damageMarker)) {
        verifyChecksums(checkpoint);
        Files.delete(damageMarker);
      }
    });
  }

  /// Reads all of a checkpoint, which must not be deleted meanwhile. Damage counts as a failure of
  /// the store.
  ///
  /// @throws StorageException.Damaged if it is damaged
  public void verify(Path checkpoint) throws IOException {
    try {
      verifyChecksums(checkpoint);
    } catch (StorageException.Damaged e) {
      var _ = fail(e);
      throw e;
    }
  }

  @Override
  public void close() throws IOException {
    exclusively(() -> {
      isClosed = true;
      try (options) {
        discard();
      }
    });
  }

  /// Identifies a checkpoint by its [#CONTENTS]. These cover RocksDB's manifest, which has a unique
  /// id for each table file. Empty if the checkpoint does not exist.
  static String digestOf(Path checkpoint) throws IOException {
    return Files.exists(checkpoint) ? Sha256.hex(read(checkpoint.resolve(CONTENTS))) : "";
  }

  private void verifyChecksums(Path checkpoint) throws IOException {
    if (Files.exists(checkpoint)) {
      requireComplete(checkpoint);
      try (var own = RocksDbOptions.create();
          var db = RocksDB.openReadOnly(own.existing, checkpoint.toString())) {
        db.verifyChecksum();
      } catch (RocksDBException e) {
        throw describe(e);
      }
    }
  }

  private static void requireComplete(Path checkpoint) throws IOException {
    var list = checkpoint.resolve(CONTENTS);
    if (Files.notExists(list) || !Arrays.equals(read(list), listContents(checkpoint))) {
      throw new StorageException.Damaged(
          "a file of the checkpoint %s is missing or has changed".formatted(checkpoint));
    }
  }

  /// Classifies errors like [#UNREADABLE].
  private static byte[] read(Path file) throws IOException {
    try (var in = Files.newInputStream(file)) {
      try {
        return in.readAllBytes();
      } catch (ClosedChannelException e) {
        throw e; // interrupted
      } catch (IOException e) {
        throw new StorageException.Damaged("cannot read %s: %s".formatted(file, e.getMessage()), e);
      }
    }
  }

  private static byte[] listContents(Path checkpoint) throws IOException {
    var lines = new TreeSet<String>();
    try (var files = Files.newDirectoryStream(checkpoint, STATE_FILES)) {
      for (var file : files) {
        lines.add(file.getFileName() + " " + Files.size(file) + checksumField(file) + "\n");
      }
    }
    return String.join("", lines).getBytes(StandardCharsets.UTF_8);
  }

  private static String checksumField(Path file) throws IOException {
    if (isTable(file)) {
      return "";
    }
    var crc = new CRC32C();
    crc.update(read(file));
    return " %08x".formatted(crc.getValue());
  }

  private static boolean isTable(Path file) {
    return file.toString().endsWith(".sst");
  }

  private View writable() {
    if (live.db == null) {
      try {
        exclusively(() -> {
          discard();
          Files.createDirectories(database);
          open(options.fresh);
        });
      } catch (IOException e) {
        throw fail(e);
      }
    }
    return live;
  }

  private void open(Options with) throws IOException {
    if (isClosed) {
      throw new ClosedChannelException();
    }
    try {
      live = new View(RocksDB.open(with, database.toString()), null);
    } catch (RocksDBException e) {
      throw describe(e);
    }
  }

  /// RocksDB never changes a table file, but appends to the others.
  private void link(Path checkpoint) throws IOException {
    Files.createDirectories(database);
    try (var files = Files.newDirectoryStream(checkpoint, STATE_FILES)) {
      for (var file : files) {
        var copy = database.resolve(file.getFileName());
        if (!isTable(file)) {
          Files.write(copy, read(file));
        } else if (usesSymbolicLinks) {
          Files.createSymbolicLink(copy, file.toAbsolutePath());
        } else {
          Files.createLink(copy, file);
        }
      }
    }
  }

  private void discard() throws IOException {
    snapshots.forEach(View::close);
    var old = live;
    if (old.db != null) {
      old.isValid = false;
      old.db.close();
    }
    // After closing, reads must fail instead of finding nothing.
    live = isClosed ? old : new View(null, null);
    DurableFiles.deleteRecursively(database);
  }

  private void exclusively(LoopCaller.Action<IOException> action) throws IOException {
    lock.writeLock().lock();
    try {
      action.run();
    } finally {
      lock.writeLock().unlock();
    }
  }

  private UncheckedIOException fail(IOException failure) {
    try {
      if (failure instanceof StorageException.Damaged) {
        Files.createDirectories(damageMarker);
      }
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
    onFailure.accept(failure);
    return new UncheckedIOException(String.valueOf(failure.getMessage()), failure);
  }

  IOException describe(RocksDBException failure) {
    var status =
        Objects.requireNonNullElse(
            failure.getStatus(), new Status(Status.Code.IOError, null, null));
    if (status.getSubCode() == Status.SubCode.NoSpace) {
      return new StorageException.OutOfSpace(
          "the disk of the file metadata in %s is full; free or add space".formatted(database));
    }

    return status.getCode() == Status.Code.Corruption
            || UNREADABLE.matcher(String.valueOf(failure.getMessage())).find()
        ? new StorageException.Damaged(
            "the file metadata is damaged (%s); check the disk. On starting, a master recovers it from its log or from the other masters"
                .formatted(failure.getMessage()),
            failure)
        : new StorageException.Unavailable(
            "cannot access the file metadata (%s); check the disk, and restart this master"
                .formatted(failure.getMessage()),
            failure);
  }

  /// The database, or a snapshot of it. Without a database it is empty.
  private final class View implements Snapshot {
    private final @Nullable RocksDB db;
    private final org.rocksdb.@Nullable Snapshot snapshot;
    private volatile boolean isValid = true;

    View(@Nullable RocksDB db, org.rocksdb.@Nullable Snapshot snapshot) {
      this.db = db;
      this.snapshot = snapshot;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
      return db == null
          ? null
          : call(
                  () -> {
                    try (var read = new ReadOptions()) {
                      return Optional.ofNullable(db().get(read.setSnapshot(snapshot), key));
                    }
                  })
              .orElse(null);
    }

    /// The upper bound keeps RocksDB from stepping over the tombstones beyond it.
    @Override
    public List<Row> scan(byte[] from, byte[] to, int limit) {
      return db == null || limit == 0 || Arrays.compareUnsigned(from, to) >= 0
          ? List.of()
          : call(() -> {
            try (var bound = new Slice(to);
                var read = new ReadOptions();
                var cursor =
                    db().newIterator(read.setSnapshot(snapshot).setIterateUpperBound(bound))) {
              var rows = new ArrayList<Row>();
              for (cursor.seek(from); cursor.isValid(); cursor.next()) {
                rows.add(new Row(cursor.key(), cursor.value()));
                if (rows.size() == limit) {
                  break;
                }
              }
              cursor.status();
              return rows;
            }
          });
    }

    @Override
    public void close() {
      lock.readLock().lock();
      try {
        if (snapshots.remove(this)) {
          isValid = false;
          db().releaseSnapshot(snapshot);
        }
      } finally {
        lock.readLock().unlock();
      }
    }

    RocksDB db() {
      return Objects.requireNonNull(db);
    }

    <T> T call(Call<T> call) {
      try {
        return locked(call);
      } catch (RocksDBException e) {
        throw fail(describe(e));
      }
    }

    <T> T locked(Call<T> call) throws RocksDBException {
      lock.readLock().lock();
      try {
        if (!isValid) {
          throw new UncheckedIOException(
              "the file metadata has been replaced; try again", new ClosedChannelException());
        }
        return call.run();
      } finally {
        lock.readLock().unlock();
      }
    }
  }
}
