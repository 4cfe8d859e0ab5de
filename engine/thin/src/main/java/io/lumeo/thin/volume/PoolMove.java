package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.DataFileDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.FileDevice;
import io.lumeo.block.PageChecksums;
import io.lumeo.block.StorageException;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.PoolStatus;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.disk.BadRange;
import io.lumeo.thin.disk.DiskErrorCounts;
import io.lumeo.thin.disk.DiskErrorLog;
import io.lumeo.thin.disk.DiskMirror;
import io.lumeo.thin.disk.MirrorTarget;
import io.lumeo.thin.disk.MirrorTarget.Deadline;
import io.lumeo.thin.disk.PoolDisk;
import io.lumeo.thin.volume.UsedExtents.Extent;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Moves the files of an open pool to another directory, while its volumes are read, written and
/// changed: [#copy], then [#commit]. Closing it earlier leaves the pool where it was. See
/// [DiskMirror] and [PoolMoveRecord].
///
/// Not thread-safe. A pool may have only one move at a time.
public final class PoolMove implements Closeable {
  private static final System.Logger LOG = System.getLogger(PoolMove.class.getName());

  /// Overlaps the reading, writing and verifying of regions.
  private static final int COPIERS = 4;

  /// A disk that loses more has probably gone offline, and may return.
  private static final long MAX_UNREADABLE_BYTES = 64L << 20;

  private final ThinVolumeManager volumes;
  private final PoolMoveRecord record;
  private final Hooks hooks;
  private final MirrorTarget target;
  private final List<DiskMirror> mirrors = new ArrayList<>();
  private long copiedBytes;
  private long unreadableBytes;
  private long unreadableMetadataBytes;

  /// Lets tests inject faults.
  interface Hooks {
    default BlockDevice wrap(BlockDevice file) {
      return file;
    }

    default MirrorTarget.Ticker ticker() {
      return MirrorTarget.Ticker.SYSTEM;
    }

    default void afterStep() {}
  }

  private record PendingCopy(
      Future<Long> unreadableBytes, long lengthBytes, MemorySegment buffer) {}

  /// @param record its source is the pool's directory, and its target has no pool files
  public PoolMove(ThinVolumeManager volumes, PoolMoveRecord record) {
    this(volumes, record, new Hooks() {});
  }

  PoolMove(ThinVolumeManager volumes, PoolMoveRecord record, Hooks hooks) {
    this.volumes = volumes;
    this.record = record;
    this.hooks = hooks;
    this.target = new MirrorTarget(record.target(), hooks.ticker());
  }

  /// The target, through which the caller accesses that directory until the commit.
  public MirrorTarget target() {
    return target;
  }

  /// The files that a move creates in its target, in the order for deleting them.
  public static List<Path> filesOf(PoolMoveRecord record) {
    var files = PoolFiles.in(record.target());
    return List.of(
        files.errorLog(),
        files.catalog(),
        files.checksums(),
        files.data(),
        record.stagedMetadata(),
        record.target().resolve(PoolMoveRecord.FILE));
  }

  /// Copies and verifies the allocated blocks. The copy stays current afterwards.
  ///
  /// @param progress receives bytes, and may block to limit the rate
  /// @throws IOException if the target fails or hangs, too much is unreadable, or the copy is
  ///   canceled
  public void copy(PoolProgressMonitor progress) throws IOException {
    target.run(Deadline.BULK, () -> record.writeTo(record.target()));
    hooks.afterStep();
    var metadata = mirror(volumes.metadataFile, record.stagedMetadata(), true);
    var data =
        mirror(
            volumes.dataFile,
            PoolFiles.in(record.target()).data(),
            volumes.options().reserveSpace());
    var checksums = volumes.checksums;
    var checksumMirror =
        checksums == null
            ? null
            : mirror(checksums.store.disk(), PoolFiles.in(record.target()).checksums(), false);
    volumes.pool.checksums().awaitAttempt();
    volumes.pool.awaitIo();
    volumes.pool.awaitDataDevice(); // what was preallocated until now is a hole in the copy
    volumes.pool.awaitIo(); // a block that was written before the mirror is now mapped

    var before = volumes.status();
    copyAll(metadata, false, progress);
    unreadableMetadataBytes = unreadableBytes;
    copyAll(data, isIntact(before) && unreadableBytes == 0, progress);
    retryUnreadable(data, progress);
    if (checksumMirror != null) {
      copyAll(checksumMirror, false, progress); // an unreadable sector arrives as an empty one
    }
    // The last commit may still map blocks that were skipped as free.
    if (isIntact(before)) {
      volumes.flush();
    }
    if (isIntact(before) && !isIntact(volumes.status())) {
      throw new StorageException.ReadOnly(
          "the pool became read-only during the copy; move it again");
    }
    volumes.damage().locateAll();
    hooks.afterStep();
  }

  /// The bytes copied so far.
  public long copiedBytes() {
    return copiedBytes;
  }

  /// Whether the copy of the metadata has zeroes for unreadable blocks, and so needs a check.
  public boolean hasUnreadableMetadata() {
    return unreadableMetadataBytes > 0;
  }

  /// Switches to the copy. Only changes of the catalog wait meanwhile.
  ///
  /// @throws IOException if the pool stays where it was
  public void commit() throws IOException {
    for (var mirror : mirrors) {
      mirror.sync();
    }
    volumes.log.suspend();
    var files = PoolFiles.in(record.target());
    try (var _ = volumes.registry.lock()) {
      var catalog = volumes.catalog.compacted(files.catalog(), List.of());
      target.run(
          Deadline.SYNC,
          () -> {
            CatalogFiles.replaceFile(files.catalog(), catalog).close();
            VolumeCatalog.syncDirectory(files.catalog());
          });
      hooks.afterStep();
      var kept =
          hasUnreadableMetadata()
              ? new DiskErrorCounts(
                  1,
                  0,
                  0,
                  "metadata was unreadable on the previous disk, so the pool needs a check")
              : DiskErrorCounts.NONE;
      volumes.damage().errors().moveTo(files.errorLog(), target, kept, this::switchNames);
      volumes.files = files;
      attempt("close the old catalog", () -> volumes.catalog.moveTo(files.catalog()));
    }
  }

  /// Whether the pool uses the target. Unlike the record, this does not depend on a failing disk.
  public boolean isCommitted() {
    return volumes.files().equals(PoolFiles.in(record.target()));
  }

  /// Stops using one of the two copies. The caller deletes the [files][#filesOf] of an uncommitted
  /// move.
  @Override
  public void close() {

    mirrors.forEach(mirror -> attempt("close a file", () -> mirror.end(isCommitted())));
    mirrors.clear();
    attempt("start the mapping log", volumes.log::resume);
    volumes.damage().errors().abandonMove();
  }

  /// The old disk may reject writes, which must not keep the pool on it. Once either file has its
  /// new name, there is no way back.
  private void switchNames() throws IOException {
    attempt("record the move on the old disk", () -> record.writeTo(record.source()));
    hooks.afterStep();
    target.require();
    boolean isRetired = attempt("retire the old pool", record::retireSource);
    hooks.afterStep();
    boolean isInstalled = attempt("rename the new metadata", record::installMetadata);
    hooks.afterStep();
    if (!isRetired && !isInstalled && !record.isCommitted()) {
      throw new StorageException.Unavailable(
          "neither %s nor %s accepts writes; check both disks"
              .formatted(record.source(), record.target()));
    }
  }

  private boolean attempt(String action, DiskErrorLog.MoveCommit step) {
    try {
      step.run();
      return true;
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "the move to {0} could not {1}: {2}",
          record.target(),
          action,
          e.getMessage());
      return false;
    }
  }

  private DiskMirror mirror(PoolDisk disk, Path path, boolean preallocates) throws IOException {
    var file =
        target.query(Deadline.BULK, () -> FileDevice.createForOverwrites(path, disk.sizeBytes()));
    var device = disk == volumes.dataFile ? forData(file) : file;
    mirrors.add(disk.mirrorTo(hooks.wrap(device), target));
    target.run(Deadline.BULK, file::lockExclusively);
    if (preallocates) {
      mirrors.getLast().preallocateTarget();
    }
    hooks.afterStep();
    return mirrors.getLast();
  }

  private BlockDevice forData(FileDevice file) throws IOException {
    try {
      return target.query(Deadline.BULK, () -> DataFileDevice.of(file, System::nanoTime));
    } catch (IOException e) {
      target.afterAbandonedCalls(() -> attempt("close a file", file::close));
      throw e;
    }
  }

  /// Shares the disk with the volumes.
  private long copy(DiskMirror mirror, Extent extent, MemorySegment buffer) throws IOException {
    long unreadable = copyOnce(mirror, extent, buffer);
    return unreadable == 0 && isMisread(mirror, extent, buffer)
        ? copyOnce(mirror, extent, buffer)
        : unreadable;
  }

  private long copyOnce(DiskMirror mirror, Extent extent, MemorySegment buffer) throws IOException {
    try (var _ = volumes.pool.admitJob(this, extent.lengthBytes())) {
      return mirror.copy(extent.offset(), extent.lengthBytes(), buffer);
    }
  }

  /// Whether copied data does not match its checksums. Lasting damage is recorded, and moves with
  /// the pool.
  private boolean isMisread(DiskMirror mirror, Extent extent, MemorySegment buffer)
      throws IOException {
    var copied = buffer.asSlice(0, extent.lengthBytes());
    var checksums = volumes.checksums;
    return checksums != null
        && mirror.isOf(volumes.dataFile)
        && PageChecksums.isAligned(extent.offset(), copied)
        && !checksums.verifyCopy(extent.offset(), copied);
  }

  private static boolean isIntact(PoolStatus status) {
    return !status.needsCheck()
        && status.mode() != PoolMode.READ_ONLY
        && status.mode() != PoolMode.FAIL;
  }

  @SuppressWarnings("MustBeClosedChecker") // an abandoned call may still use the arena
  private void copyAll(DiskMirror mirror, boolean usesSpaceMap, PoolProgressMonitor progress)
      throws IOException {
    long sizeBytes = usesSpaceMap ? volumes.status().dataTotalBytes() : mirror.sizeBytes();
    var pending = new ArrayDeque<PendingCopy>();
    var arena = Arena.ofShared();
    try (Closeable _ = () -> target.afterAbandonedCalls(arena::close);
        var copiers = Executors.newFixedThreadPool(COPIERS)) {
      for (long at = 0; at < sizeBytes; at += DiskMirror.REGION_BYTES) {
        long end = Math.min(sizeBytes, at + DiskMirror.REGION_BYTES);
        for (var extent :
            usesSpaceMap
                ? UsedExtents.in(volumes.pool, at, end, end - at)
                : writtenExtents(mirror, at, end)) {
          var buffer =
              pending.size() < COPIERS
                  ? arena.allocate(2L * DiskMirror.REGION_BYTES, 4096)
                  : await(pending.remove(), progress);
          pending.add(
              new PendingCopy(
                  copiers.submit(() -> copy(mirror, extent, buffer)),
                  extent.lengthBytes(),
                  buffer));
        }
      }
      while (!pending.isEmpty()) {
        await(pending.remove(), progress);
      }
    }
  }

  /// The disk may only have been offline for a moment.
  @SuppressWarnings("MustBeClosedChecker") // an abandoned call may still use the arena
  private void retryUnreadable(DiskMirror data, PoolProgressMonitor progress) throws IOException {
    var arena = Arena.ofShared();
    try (Closeable _ = () -> target.afterAbandonedCalls(arena::close)) {
      var buffer = arena.allocate(2L * DiskMirror.REGION_BYTES, 4096);
      for (var range : volumes.damage().errors().rangesIn(0, Long.MAX_VALUE)) {
        if (range.state() == BadRange.State.UNCOPIED) {
          ThinPool.reportProgress(progress, copiedBytes, copiedBytes, "copying the pool's bytes");
          data.retry(range.begin(), range.end() - range.begin(), buffer);
        }
      }
    }
  }

  /// Returns the copy's buffer.
  private MemorySegment await(PendingCopy copy, PoolProgressMonitor progress) throws IOException {
    try {
      unreadableBytes += copy.unreadableBytes.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the move was interrupted");
    }
    if (unreadableBytes > MAX_UNREADABLE_BYTES) {
      throw new StorageException.Damaged(
          "more than %d MiB of %s are unreadable; check the disk's connection, or salvage its volumes one by one"
              .formatted(MAX_UNREADABLE_BYTES >> 20, record.source()));
    }
    copiedBytes += copy.lengthBytes;
    var status = volumes.status();
    ThinPool.reportProgress(
        progress,
        copiedBytes,
        Math.max(copiedBytes, status.dataUsedBytes() + status.metadataUsedBytes()),
        "copying the pool's bytes");
    return copy.buffer;
  }

  private static List<Extent> writtenExtents(BlockDevice device, long begin, long end)
      throws IOException {
    var extents = new ArrayList<Extent>();
    device.extents(
        begin,
        end - begin,
        (offset, lengthBytes, state) ->
            state == ExtentState.HOLE || extents.add(new Extent(offset, lengthBytes)));
    return extents;
  }
}
