package io.lumeo.cluster.store;

import io.lumeo.block.ExtentState;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.stats.IoCounters;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.repair.OfflineMetadataTools;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// An extent store that keeps replicas as thin devices of a pool, with a checksum per 4 KiB and a
/// write-ahead log that reduces a flush to one write. See `docs/design/cluster-store.md` for the
/// design and formats.
///
/// Thread-safe. The store stops serving after [StorageException.Unavailable]; reopening it recovers
/// all flushed data.
public final class JournaledExtentStore implements ExtentStore {
  private static final System.Logger LOG = System.getLogger(JournaledExtentStore.class.getName());

  /// The maximum growth per batch; the new bitmaps must fit in the log.
  private static final long GROWTH_STEP_BLOCKS = 1 << 20;

  /// The most blocks of one request to the disk, for which a commit may have to wait.
  private static final int MAX_MERGED_BLOCKS = 4;

  private final ExtentStoreFileSet files;
  private final ExtentGeometry geometry;
  private final ThinPool pool;
  private final long blockBytes;
  private final ExtentStoreHealth health;
  private final ExtentStoreJournal journal;
  private final ExtentTable table;
  private final ExtentStoreSpaceManager space;
  private final GroupCommitter committer;
  private final BlockRelocator relocator;
  private final AtomicBoolean closed = new AtomicBoolean();

  /// Opens the store in `dir`, or creates one if there is none. An existing store grows to the
  /// given capacity but never shrinks.
  ///
  /// @param capacityBytes the data capacity; the files are sparse
  /// @throws StorageException.NotFound if the directory does not exist
  /// @throws StorageException.Busy if any process has the store open
  /// @throws StorageException.Damaged if a file is missing, damaged or stale, so that flushed data
  ///   might be lost
  public static JournaledExtentStore open(Path dir, long capacityBytes, ExtentGeometry geometry)
      throws IOException {
    return inDirectory(
        dir, ExtentStoreFormat.of(capacityBytes, geometry), JournaledExtentStore::openFiles);
  }

  /// Like [#open], but moves the files of a damaged store to `dir/damaged-N` and creates an empty
  /// store to be refilled from other replicas. Deletes nothing.
  ///
  /// @throws IOException if the directory is missing, locked or unreadable
  public static JournaledExtentStore openOrQuarantine(
      Path dir, long capacityBytes, ExtentGeometry geometry) throws IOException {
    return inDirectory(
        dir,
        ExtentStoreFormat.of(capacityBytes, geometry),
        JournaledExtentStore::openFilesOrQuarantine);
  }

  /// Whether `dir` holds a store, intact or damaged. Callers that expect a store must check this
  /// first: an unmounted disk appears as an empty directory, in which [#open] would create a new
  /// store.
  public static boolean exists(Path dir) {
    return ExtentStoreDirectory.containsStore(dir);
  }

  /// Moves the files of a store that is not open into a new directory inside `dir`, and returns
  /// that.
  ///
  /// @throws StorageException.Busy if it is open
  public static Path quarantine(Path dir) throws IOException {
    try (var directory = ExtentStoreDirectory.lock(dir)) {
      return directory.quarantine();
    }
  }

  /// Returns the I/O of all files of the store, including the log; empty if they are simulated.
  public Optional<IoCounters> ioCounters() {
    return files.ioCounters();
  }

  @FunctionalInterface
  private interface Opener {
    JournaledExtentStore open(ExtentStoreDirectory directory, ExtentStoreFormat format)
        throws IOException;
  }

  private static JournaledExtentStore inDirectory(Path dir, ExtentStoreFormat format, Opener opener)
      throws IOException {
    var directory = ExtentStoreDirectory.lock(dir);
    try {
      return opener.open(directory, format);
    } catch (IOException | RuntimeException e) {
      try (directory) {
        throw e;
      }
    }
  }

  private static JournaledExtentStore openFiles(
      ExtentStoreDirectory directory, ExtentStoreFormat format) throws IOException {
    directory.openFiles(format);
    return new JournaledExtentStore(
        directory,
        format,
        Thread.ofPlatform().name("store-background").daemon()::start,
        System::nanoTime);
  }

  private static JournaledExtentStore openFilesOrQuarantine(
      ExtentStoreDirectory directory, ExtentStoreFormat format) throws IOException {
    try {
      return openFiles(directory, format);
    } catch (StorageException.Damaged damage) {
      var quarantined = directory.quarantine();
      LOG.log(
          System.Logger.Level.ERROR,
          "moved a damaged store to {0} and created an empty one; delete that directory"
              + " when the cluster is healthy again. Reason: {1}",
          quarantined,
          damage.getMessage());
      return openFiles(directory, format);
    }
  }

  /// @param background runs checkpoints and writeback
  /// @param clock monotonic nanoseconds
  JournaledExtentStore(
      ExtentStoreFileSet files, ExtentStoreFormat format, Executor background, LongSupplier clock)
      throws IOException {
    this.geometry = format.geometry();
    this.files = files;
    this.blockBytes = geometry.blockBytes();
    this.health = new ExtentStoreHealth(files.get(ExtentStoreFileType.DATA).name());
    this.journal =
        new ExtentStoreJournal(files, WalReplayer.run(files, geometry), background, health, clock);
    var data = new ChecksummedDevice(journal, geometry.blockBytes());
    this.pool =
        ThinPool.open(
            checkedMetadata(),
            data,
            PoolOptions.DEFAULT.withErrorIfNoSpace(true),
            new FrozenPoolClock());
    this.table = new ExtentTable(journal, pool, geometry.extentBytes());
    if (format.capacityBytes() > pool.status().dataTotalBytes()) {
      growFiles(format.capacityBytes());
      pool.extendData(format.capacityBytes());
    }
    this.space = new ExtentStoreSpaceManager(pool, files);
    space.reserve();
    this.committer = new GroupCommitter(pool, journal, space, health);
    this.relocator = new BlockRelocator(journal, data, space, geometry);
  }

  /// Checks the metadata up front: damage found later would stop the store after every start.
  private JournaledDevice checkedMetadata() throws IOException {
    var metadata = new JournaledDevice(journal, ExtentStoreFileType.METADATA);
    var problems = OfflineMetadataTools.check(metadata, PoolProgressMonitor.NONE).problems();
    if (!problems.isEmpty()) {
      throw files.get(ExtentStoreFileType.METADATA).damaged(problems.getFirst());
    }
    return metadata;
  }

  // Extents

  @Override
  public Map<Long, byte[]> headers() throws IOException {
    health.requireServing();
    return table.headers();
  }

  @Override
  public void create(long pid, long parent, byte[] header) throws IOException {
    retryIfOutOfSpace(() -> committer.change(() -> createIfMetadataIsFree(pid, parent, header)));
    space.refreshUsage();
  }

  private void createIfMetadataIsFree(long pid, long parent, byte[] header) throws IOException {
    try {
      table.create(pid, parent, header);
    } catch (StorageException.Unsupported refusal) {
      // The pool is out of metadata space or snapshot times.
      throw new StorageException.OutOfSpace(
          "cannot create extent %d in %s: %s"
              .formatted(
                  pid, files.get(ExtentStoreFileType.METADATA).name(), refusal.getMessage()));
    }
  }

  @Override
  public void setHeader(long pid, byte[] header) throws IOException {
    committer.change(() -> table.setHeader(pid, header));
  }

  @Override
  public void delete(long pid) throws IOException {
    committer.change(() -> deleteOrStop(pid));
    space.refreshUsage();
  }

  private void deleteOrStop(long pid) throws IOException {
    try {
      table.delete(pid);
    } catch (StorageException.OutOfSpace e) {
      throw health.fail(e); // it may be half done
    }
  }

  // Reading

  @Override
  public void read(long pid, long offset, MemorySegment target) throws IOException {
    query(
        pid,
        device -> {
          if (target.byteSize() < blockBytes) {
            device.read(offset, target);
          } else {
            device.readUncached(offset, target);
          }
          return target;
        });
  }

  @Override
  public boolean tryRead(long pid, long offset, MemorySegment target) throws IOException {
    return table.isOpen(pid) && query(pid, device -> device.tryRead(offset, target));
  }

  @Override
  public BitSet mappedBlocks(long pid) throws IOException {
    return query(pid, device -> blocks(device, 0, device.sizeBytes(), s -> s != ExtentState.HOLE));
  }

  @Override
  public BitSet unsharedBlocks(long pid, long other) throws IOException {
    return query(pid, device -> query(other, device::unsharedBlocks));
  }

  private <T> T query(long pid, ExtentTable.DeviceQuery<T> query) throws IOException {
    health.requireServing();
    try {
      var result = table.query(pid, query);
      committer.requireServing(); // afterwards: a pool that fails forgets unflushed writes
      return result;
    } catch (ChecksummedDevice.ChecksumMismatchException e) {
      throw e.toStorageException();
    } catch (StorageException.Damaged e) {
      throw health.fail(e); // damaged metadata, which no write can repair
    }
  }

  /// The blocks of a range that are in one of the `wanted` states.
  private BitSet blocks(
      ThinDevice device, long offset, long lengthBytes, Predicate<ExtentState> wanted)
      throws IOException {
    var found = new BitSet();
    device.extents(
        offset,
        lengthBytes,
        (at, length, state) -> {
          if (wanted.test(state)) {
            found.set((int) (at / blockBytes), (int) Math.ceilDiv(at + length, blockBytes));
          }
          return true;
        });
    return found;
  }

  // Writing

  @Override
  public void write(long pid, long offset, MemorySegment source) throws IOException {
    var device = deviceToChange(pid, offset, source.byteSize());
    changeBlocks(
        offset,
        source.byteSize(),
        () -> blocksNeeded(pid, offset, source.byteSize(), false),
        (at, _) -> writeSome(device, at, source.asSlice(at - offset)));
  }

  private long writeSome(ThinDevice device, long offset, MemorySegment source) throws IOException {
    long blocks = Math.min(source.byteSize() / blockBytes, MAX_MERGED_BLOCKS);
    if (offset % blockBytes == 0 && blocks > 1) {
      long written = relocator.writeBlocks(device, offset, source.asSlice(0, blocks * blockBytes));
      if (written > 0) {
        return written;
      }
    }
    long length = lengthInBlock(offset, source.byteSize());
    relocator.write(device, offset, source.asSlice(0, length));
    return length;
  }

  private long lengthInBlock(long offset, long lengthBytes) {
    return Math.min(lengthBytes, blockBytes - offset % blockBytes);
  }

  @Override
  public void zero(long pid, long offset, long lengthBytes, boolean punch) throws IOException {
    var device = deviceToChange(pid, offset, lengthBytes);
    var mode = punch ? WriteZeroesMode.MAY_PUNCH : WriteZeroesMode.KEEP_ALLOCATED;
    changeBlocks(
        offset,
        lengthBytes,
        () -> blocksNeeded(pid, offset, lengthBytes, punch),
        (at, remaining) -> {
          long length = lengthInBlock(at, remaining);
          device.writeZeroes(at, length, mode);
          relocator.relocateIfBuffered(device, at);
          return length;
        });
  }

  @Override
  public long blocksNeeded(long pid, long offset, long lengthBytes, boolean punch)
      throws IOException {
    return query(
        pid,
        device ->
            punch
                ? blocksToPunch(device, offset, lengthBytes)
                : blocksToWrite(device, offset, lengthBytes));
  }

  private ThinDevice deviceToChange(long pid, long offset, long lengthBytes) throws IOException {
    var device = query(pid, found -> found);
    device.checkRange(offset, lengthBytes);
    return device;
  }

  private long blocksToWrite(ThinDevice device, long offset, long lengthBytes) throws IOException {
    return blocks(device, offset, lengthBytes, ExtentState::needsSpaceToWrite).cardinality();
  }

  /// Only an edge in a shared block needs a new one.
  private long blocksToPunch(ThinDevice device, long offset, long lengthBytes) throws IOException {
    var shared = blocks(device, offset, lengthBytes, state -> state == ExtentState.SHARED);
    int firstWhole = (int) Math.ceilDiv(offset, blockBytes);
    shared.clear(firstWhole, Math.max(firstWhole, (int) ((offset + lengthBytes) / blockBytes)));
    return shared.cardinality();
  }

  /// A change of the first blocks of a range.
  @FunctionalInterface
  private interface BlockUpdate {
    /// Returns the number of bytes changed.
    long change(long offset, long lengthBytes) throws IOException;
  }

  private void changeBlocks(
      long offset, long lengthBytes, ExtentStoreSpaceManager.BlockDemand need, BlockUpdate update)
      throws IOException {
    long end = offset + lengthBytes;
    retryIfOutOfSpace(() -> {
      long claimed = space.claim(Math.ceilDiv(end, blockBytes) - offset / blockBytes, need);
      try {
        changeEachBlock(offset, end, update);
      } finally {
        space.release(claimed);
      }
    });
  }

  private void changeEachBlock(long offset, long end, BlockUpdate update) throws IOException {
    long[] at = {offset};
    while (at[0] < end) {
      try {
        committer.change(() -> at[0] += update.change(at[0], end - at[0]));
      } catch (StorageException.OutOfSpace e) {
        // "No space" promises that nothing has changed; replicas would differ unnoticed.
        throw at[0] == offset ? e : health.fail(e);
      }
    }
  }

  /// Retries once after reclaiming space: a flush unshares blocks whose other owner was deleted,
  /// and a checkpoint returns freed space to the file system.
  private void retryIfOutOfSpace(GroupCommitter.Action action) throws IOException {
    try {
      action.run();
    } catch (StorageException.OutOfSpace _) {
      committer.flush();
      if (journal.holdsFreedSpace()) {
        committer.checkpoint();
      }
      action.run();
    }
  }

  @Override
  public void flush() throws IOException {
    committer.flush();
  }

  @Override
  public void checkpoint() throws IOException {
    committer.checkpoint();
  }

  // The store

  /// Grows the store online and durably, unless it is already large enough. The files are sparse.
  /// Must not be called concurrently.
  ///
  /// @param capacityBytes rounded down to whole blocks
  /// @throws StorageException.InvalidArgument if the capacity is out of range
  public void growTo(long capacityBytes) throws IOException {
    long wanted = ExtentStoreFormat.of(capacityBytes, geometry).capacityBytes();
    health.requireServing();
    growFiles(wanted);
    while (space.capacityBytes() < wanted) {
      long next = Math.min(wanted, space.capacityBytes() + GROWTH_STEP_BLOCKS * blockBytes);
      committer.change(() -> pool.extendData(next));
      space.refreshUsage();
      committer.flush();
    }
  }

  private void growFiles(long capacityBytes) throws IOException {
    files.get(ExtentStoreFileType.CHECKSUMS).growTo(ChecksummedDevice.checksumBytes(capacityBytes));
    files.get(ExtentStoreFileType.DATA).growTo(capacityBytes);
  }

  @Override
  public long capacityBytes() {
    return space.capacityBytes();
  }

  @Override
  public long usableCapacityBytes() {
    return space.usableCapacityBytes();
  }

  @Override
  public long usedBytes() {
    return space.usedBytes();
  }

  @Override
  public long snapshotTicksLeft() {
    return space.snapshotTicksLeft();
  }

  /// Flushes, unless the store has failed, and unlocks the directory.
  @Override
  public void close() throws IOException {
    if (closed.getAndSet(true)) {
      return;
    }
    try (files) {
      if (health.isServing()) {
        committer.checkpoint();
      }
    } finally {
      health.close();
    }
  }
}
