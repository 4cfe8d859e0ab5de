package io.lumeo.thin.volume;

import io.lumeo.block.PageChecksums;
import io.lumeo.block.StorageException;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.checksum.ChecksumCoverage;
import io.lumeo.thin.checksum.ChecksumCoverage.State;
import io.lumeo.thin.checksum.PoolChecksums;
import io.lumeo.thin.checksum.ScrubTotals;
import io.lumeo.thin.checksum.VerifiedDisk;
import io.lumeo.thin.volume.UsedExtents.Extent;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;

/// Runs the life cycle of a pool's checksums: the recovery after a crash, checkpoints, the steps of
/// a scrub, and the shutdown. Thread-safe.
public final class ChecksumManager {
  /// A region's mark is cleared after one to two of these without a write.
  static final Duration CHECKPOINT_INTERVAL = Duration.ofSeconds(10);

  private static final System.Logger LOG = System.getLogger(ChecksumManager.class.getName());

  /// The most that a recovery reads before it notices a shutdown.
  private static final long RECOVERY_STEP_BYTES = 16 << 20;

  final ChecksumStore store;
  final VerifiedDisk data;

  private final ThinPool pool;
  private final VolumeRegistry registry;
  private final VolumeDamageManager damage;
  private final PoolClock clock;
  private final PoolChecksums checksums;
  private final PoolDataScrubber scrubber;
  private final AtomicBoolean isCheckpointScheduled = new AtomicBoolean();

  /// Held by whatever uses the files outside a volume's I/O. Comes before the pool's locks.
  private final ReentrantLock lock = new ReentrantLock(true);

  private volatile boolean isStopped;

  /// As of the last step of a scrub.
  private volatile int builtPercent;

  /// The result of one step of a scrub.
  ///
  /// @param nextOffset where to continue in the data file; -1 at the end
  public record ScrubStep(long nextOffset, ScrubTotals totals) {}

  ChecksumManager(
      ThinPool pool,
      VolumeRegistry registry,
      VolumeDamageManager damage,
      ChecksumStore store,
      VerifiedDisk data,
      PoolClock clock) {
    this.pool = pool;
    this.registry = registry;
    this.damage = damage;
    this.store = store;
    this.data = data;
    this.clock = clock;
    this.checksums = data.checksums();
    this.scrubber = new PoolDataScrubber(pool, data, clock.executor());
    data.setChangeListener(this::scheduleCheckpoint);
  }

  /// Returns how much of the data has checksums, without blocking.
  public ChecksumCoverage coverage() {
    return checksums.coverage();
  }

  /// Returns the percentage of the data for which checksums have been built, without blocking.
  public int builtPercent() {
    return coverage().state() == State.BUILDING ? builtPercent : 100;
  }

  /// Verifies up to `maxBytes` of the stored data from `offset` on, records its damage, and
  /// computes the checksums that are missing.
  ///
  /// @param offset 0, the result of the previous step, or the coverage's position
  public ScrubStep scrub(long offset, long maxBytes) throws IOException {
    if (offset < 0 || offset % PageChecksums.PAGE_BYTES != 0 || maxBytes <= 0) {
      throw new StorageException.InvalidArgument(
          "cannot scrub %d bytes at %d; start at 0 or at the end of the previous step"
              .formatted(maxBytes, offset));
    }
    pool.checksums().awaitAttempt();
    var step = underLock(() -> scrubLocked(offset, PageChecksums.pageEnd(maxBytes)));
    if (step.totals().damagedBytes() > 0) {
      damage.locateAll();
    }
    return step;
  }

  /// See [VerifiedDisk#recordedChecksums].
  public Optional<int[]> recorded(long dataOffset, long lengthBytes) throws StorageException {
    return data.recordedChecksums(dataOffset, lengthBytes);
  }

  /// Records that the data has been compared with its backups since its checksums were computed.
  public void confirm() throws IOException {
    var _ =
        underLock(() -> {
          if (coverage().state() == State.UNCONFIRMED && !isReadOnly()) {
            checksums.setCoverage(ChecksumCoverage.COMPLETE);
          }
          return true;
        });
  }

  /// Binds a new checksum file to the pool, or starts the recovery of one that a crash has left.
  ///
  /// @param inBackground whether to return before the recovery has ended
  void start(boolean inBackground) throws IOException {
    if (isReadOnly()) {
      return;
    }
    if (isChangeable() && pool.checksumStamp() != store.file().stamp()) {
      try {
        pool.commitChecksumStamp(store.file().stamp(), writableDevices());
      } catch (StorageException.OutOfSpace e) {
        LOG.log(Level.WARNING, "the checksums will be lost in a crash: {0}", e.getMessage());
      }
    }
    if (checksums.needsRecovery()) {
      var writable = writableDevices();
      if (inBackground) {
        clock.executor().execute(() -> recover(writable));
      } else {
        recover(writable);
      }
    }
  }

  /// Checks pages that a move has copied, and records their damage.
  ///
  /// @return whether they match; otherwise the disk may only have misread them
  boolean verifyCopy(long offset, MemorySegment pages) throws IOException {
    if (data.matches(offset, pages)) {
      return true;
    }
    var _ = scrubber.scrub(List.of(new Extent(offset, pages.byteSize())));
    return false;
  }

  /// Ends the recovery and refuses further steps, so that the pool can be closed.
  void stop() {
    isStopped = true;
  }

  /// Closes the pool after [#stop], and leaves a file that needs no recovery if it can.
  void closePool() throws IOException {
    lock.lock();
    try {
      var stamped = new AtomicBoolean();
      pool.close(() -> stamped.set(prepareShutdown()));
      if (stamped.get()) {
        store.file().endUse();
      }
    } finally {
      lock.unlock();
    }
  }

  /// Runs after the last write is durable. A failure leaves the file as a crash would.
  private boolean prepareShutdown() {
    if (isReadOnly() || !store.file().isInUse()) {
      return false;
    }
    try {
      pool.flushData();
      checksums.finalCheckpoint();
      if (checksums.needsRecovery() || !isChangeable()) {
        return false;
      }
      pool.commitChecksumStamp(store.file().nextStamp(), List.of());
      return true;
    } catch (IOException e) {
      LOG.log(Level.WARNING, "cannot close the pool's checksums: {0}", e.getMessage());
      return false;
    }
  }

  private ScrubStep scrubLocked(long offset, long maxBytes) throws IOException {
    var extents = UsedExtents.in(pool, offset, pool.status().dataTotalBytes(), maxBytes);
    boolean isLast = extents.stream().mapToLong(Extent::lengthBytes).sum() < maxBytes;
    long next = isLast ? -1 : extents.getLast().end();
    var before = coverage();
    if (isReadOnly()) {
      return new ScrubStep(next, scrubber.scrub(extents));
    }
    checksums.setCoverage(before);
    var totals = scrubber.scrub(extents);
    if (totals.uncheckedBytes() > 0) {
      pool.flushData(); // a checksum must not outlive the content that another program has cached
      checksums.sync();
    }
    if (coverage().equals(before)) {
      checksums.setCoverage(after(before, offset, next, totals));
    }
    long builtBlocks = coverage().builtBytes() / pool.dataBlockBytes();
    builtPercent =
        Math.clamp(
            100 * pool.usedDataBlocks(0, builtBlocks) / Math.max(1, pool.status().dataUsedBlocks()),
            0,
            99);
    return new ScrubStep(next, totals);
  }

  private static ChecksumCoverage after(
      ChecksumCoverage before, long offset, long next, ScrubTotals totals) {
    var unconfirmed = new ChecksumCoverage(State.UNCONFIRMED, 0);
    if (before.state() != State.BUILDING) {
      return totals.uncheckedBytes() > 0 ? unconfirmed : before;
    }
    if (offset > before.builtBytes()) {
      return before;
    }
    return next < 0
        ? unconfirmed
        : new ChecksumCoverage(State.BUILDING, Math.max(next, before.builtBytes()));
  }

  private void recover(List<ThinDeviceId> writable) {
    try {
      lock.lock();
      try {
        pool.checksums().dropStale(writable, (_, _) -> !isStopped);
        pool.flushData(); // what a killed process has written
      } finally {
        lock.unlock();
      }
      long sizeBytes = pool.status().dataTotalBytes();
      var totals = ScrubTotals.NONE;
      for (long at = 0; at < sizeBytes; at += RECOVERY_STEP_BYTES) {
        long begin = at;
        long end = Math.min(sizeBytes, at + RECOVERY_STEP_BYTES);
        if (checksums.wasBeingWritten(begin, end)) {
          totals =
              totals.plus(
                  underLock(() -> scrubber.scrub(UsedExtents.in(pool, begin, end, end - begin))));
        }
      }
      var _ =
          underLock(() -> {
            checksums.endRecovery();
            return true;
          });
      LOG.log(
          Level.INFO,
          "computed new checksums for {0} KiB that the crash may have interrupted writes to",
          totals.uncheckedBytes() >> 10);
      damage.locateAll();
    } catch (IOException e) {
      LOG.log(
          isStopped ? Level.DEBUG : Level.WARNING,
          "the recovery of the checksums continues at the next start: {0}",
          e.getMessage());
    }
  }

  private void scheduleCheckpoint() {
    if (!isCheckpointScheduled.get() && isCheckpointScheduled.compareAndSet(false, true)) {
      clock.schedule(CHECKPOINT_INTERVAL, this::checkpoint);
    }
  }

  private void checkpoint() {
    try {
      var _ =
          underLock(() -> {
            checksums.checkpoint(pool::flushData);
            return true;
          });
      isCheckpointScheduled.set(false);
      if (checksums.hasMarks()) {
        scheduleCheckpoint();
      }
    } catch (IOException | OutOfMemoryError e) {
      // The marks stay, which is safe. The next write schedules another attempt.
      isCheckpointScheduled.set(false);
      LOG.log(
          isStopped ? Level.DEBUG : Level.WARNING,
          "cannot store the pool's checksums: {0}",
          e.getMessage());
    }
  }

  @FunctionalInterface
  private interface FileAccess<T> {
    T run() throws IOException;
  }

  private <T> T underLock(FileAccess<T> access) throws IOException {
    lock.lock();
    try {
      if (isStopped) {
        throw new StorageException.Unavailable("the pool is closed; open it again");
      }
      return access.run();
    } finally {
      lock.unlock();
    }
  }

  private List<ThinDeviceId> writableDevices() {
    return registry.list().stream().filter(it -> !it.isSnapshot()).map(ThinVolume::id).toList();
  }

  private boolean isReadOnly() {
    return pool.options().readOnly();
  }

  private boolean isChangeable() {
    return pool.mode() != PoolMode.READ_ONLY && pool.mode() != PoolMode.FAIL;
  }
}
