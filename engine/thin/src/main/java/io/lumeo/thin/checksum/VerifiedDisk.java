package io.lumeo.thin.checksum;

import static io.lumeo.block.PageChecksums.PAGE_BYTES;
import static io.lumeo.block.PageChecksums.pageEnd;
import static io.lumeo.block.PageChecksums.pageStart;
import static io.lumeo.thin.checksum.ChecksumTable.UNKNOWN;
import static io.lumeo.thin.checksum.PoolChecksums.mismatch;
import static io.lumeo.thin.checksum.PoolChecksums.pagesIn;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.PageChecksums;
import io.lumeo.block.RangeLock;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.aio.IoCompletion;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.block.aio.IoResult;
import io.lumeo.thin.disk.CorruptDataException;
import io.lumeo.thin.disk.DiskErrorLog;
import io.lumeo.thin.disk.PoolDisk;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.Optional;

/// A pool's data device, with a checksum for each 4 KiB page that every read verifies. A page that
/// does not match fails with [CorruptDataException] until it is overwritten or
/// [repaired][#repairs]. Thread-safe.
///
/// A write locks its pages. A read does not, so it may see new data with an old checksum. It then
/// reads again, under the lock and from the medium, and only that decides.
public final class VerifiedDisk implements BlockDevice {
  private static final int ZEROES =
      PoolChecksums.of(MemorySegment.ofArray(new byte[PAGE_BYTES]))[0];

  final PoolDisk disk;
  final DiskErrorLog errors;

  private final PoolChecksums checksums;
  private final ChecksumTable table;
  private final RangeLock pageLocks = new RangeLock();
  private volatile Runnable changeListener = () -> {};

  /// A change of whole pages.
  @FunctionalInterface
  private interface PageChange {
    void apply() throws IOException;
  }

  /// Takes ownership of the disk.
  public VerifiedDisk(PoolDisk disk, DiskErrorLog errors, PoolChecksums checksums) {
    this.disk = disk;
    this.errors = errors;
    this.checksums = checksums;
    this.table = checksums.table;
  }

  /// Sets what runs after each change, which has left a mark for a checkpoint to clear.
  public void setChangeListener(Runnable listener) {
    changeListener = listener;
  }

  public PoolChecksums checksums() {
    return checksums;
  }

  /// Returns the operations on damaged pages.
  public PageRepairer repairs() {
    return new PageRepairer(this);
  }

  /// Returns the checksums that a read of whole pages would have to match, unless one is unknown or
  /// a page is known to be damaged.
  public Optional<int[]> recordedChecksums(long offset, long lengthBytes) throws StorageException {
    return errors.rangesIn(offset, offset + lengthBytes).isEmpty()
        ? checksums.recorded(offset, lengthBytes)
        : Optional.empty();
  }

  /// Returns the disk itself, for blocks whose checksums [may be stale][PoolChecksums#mayBeStale].
  public BlockDevice unverified() {
    return disk;
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    PageChecksums.read(offset, target, (at, pages) -> readPages(at, pages, disk::read));
  }

  @Override
  public void readUncached(long offset, MemorySegment target) throws IOException {
    PageChecksums.read(offset, target, (at, pages) -> readPages(at, pages, disk::readUncached));
  }

  @Override
  public boolean tryRead(long offset, MemorySegment target) throws IOException {
    if (!PageChecksums.isAligned(offset, target)) {
      return false;
    }
    var stored = table.tryGet(offset, pagesIn(target.byteSize()));
    return stored != null
        && disk.tryRead(offset, target)
        && !mismatch(stored, PoolChecksums.of(target));
  }

  /// Takes whole pages whose checksums are cached. A read that does not match is declined, because
  /// only a second one decides.
  @Override
  public void submit(
      IoQueue.Direction direction,
      long offset,
      MemorySegment buffer,
      IoQueue queue,
      IoCompletion done) {
    if (!PageChecksums.isAligned(offset, buffer)
        || !IoResult.of(() -> table.tryLoad(offset, buffer.byteSize())).isDone()) {
      done.complete(IoResult.DECLINED);
    } else if (direction == IoQueue.Direction.WRITE) {
      submitWrite(offset, buffer, queue, done);
    } else {
      disk.submit(
          direction,
          offset,
          buffer,
          queue,
          result ->
              done.complete(result.isDone() ? IoResult.of(() -> matches(offset, buffer)) : result));
    }
  }

  private void submitWrite(long offset, MemorySegment pages, IoQueue queue, IoCompletion done) {
    long end = offset + pages.byteSize();
    var written = PoolChecksums.of(pages);
    var guard = pageLocks.tryLock(offset, end);
    if (guard == null || !checksums.intents.tryBeginWrite(offset, end)) {
      if (guard != null) {
        guard.close();
      }
      done.complete(IoResult.DECLINED);
      return;
    }
    IoCompletion.passOn(
        it -> disk.submit(IoQueue.Direction.WRITE, offset, pages, queue, it),
        result -> {
          var stored = IoResult.of(() -> endWrite(offset, written, guard, result));
          done.complete(stored.isDone() ? result : stored);
        });
  }

  private boolean endWrite(long offset, int[] written, RangeLock.Guard guard, IoResult result)
      throws StorageException {
    try (guard) {
      if (!result.isDeclined()) {
        table.set(offset, result.isDone() ? written : new int[written.length]);
      }
      return true;
    } finally {
      checksums.intents.endWrite(offset, offset + (long) written.length * PAGE_BYTES);
      changeListener.run();
    }
  }

  /// Writes the data, and then replaces its checksums.
  ///
  /// @throws CorruptDataException if it covers a part of a damaged page; nothing is changed
  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    checkRange(offset, source.byteSize());
    long start = pageStart(offset);
    change(
        start,
        pageEnd(offset + source.byteSize()),
        () -> writePages(start, PageChecksums.merge(offset, source, this::readLocked)));
  }

  /// Sets the checksums of a new block, before a part of it is written.
  ///
  /// @param isZeroed false if its content is unknown
  public void reset(long offset, long lengthBytes, boolean isZeroed) throws IOException {
    var fresh = new int[pagesIn(lengthBytes)];
    Arrays.fill(fresh, isZeroed ? ZEROES : UNKNOWN);
    change(
        offset,
        offset + lengthBytes,
        () -> {
          table.set(offset, fresh);
          errors.clearCorrupt(offset, offset + lengthBytes);
        });
  }

  /// Drops the stale checksums of whole pages. Those of damaged pages stay, for their repair.
  public void dropStale(long offset, long lengthBytes) throws IOException {
    try (var _ = lock(offset, offset + lengthBytes)) {
      var kept = new int[pagesIn(lengthBytes)];
      for (var bad : errors.rangesIn(offset, offset + lengthBytes)) {
        long start = pageStart(bad.begin());
        if (bad.state().failsReads()) {
          var stored = table.get(start, pagesIn(pageEnd(bad.end()) - start));
          System.arraycopy(stored, 0, kept, pagesIn(start - offset), stored.length);
        }
      }
      checksums.replace(offset, kept);
    }
  }

  /// Punches out free blocks. Their checksums no longer matter: a new block gets all of its own.
  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    disk.discard(offset, lengthBytes);
  }

  /// Refuses, because a pool writes its zeroes.
  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    throw new StorageException.Unsupported("cannot zero verified data without writing it");
  }

  @Override
  public void flush() throws IOException {
    disk.flush();
  }

  @Override
  public long sizeBytes() {
    return disk.sizeBytes();
  }

  @Override
  public boolean isReadOnly() {
    return disk.isReadOnly();
  }

  @Override
  public boolean hasBlockingWrites() {
    return disk.hasBlockingWrites();
  }

  @Override
  public boolean findsHolesQuickly() {
    return disk.findsHolesQuickly();
  }

  @Override
  public void prefetch(long offset, long lengthBytes) {
    disk.prefetch(offset, lengthBytes);
  }

  @Override
  public void allocate(long offset, long lengthBytes) throws IOException {
    disk.allocate(offset, lengthBytes);
  }

  @Override
  public void extend(long newSizeBytes) throws IOException {
    disk.extend(newSizeBytes);
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    disk.extents(offset, lengthBytes, visitor);
  }

  @Override
  public Optional<HostSpace> hostSpace() throws IOException {
    return disk.hostSpace();
  }

  @Override
  public void close() throws IOException {
    disk.close();
  }

  RangeLock.Guard lock(long begin, long end) {
    return pageLocks.lock(begin, end);
  }

  /// Returns whether whole pages match the checksums that they have.
  public boolean matches(long offset, MemorySegment pages) throws StorageException {
    return !mismatch(table.get(offset, pagesIn(pages.byteSize())), PoolChecksums.of(pages));
  }

  /// Reads pages that the caller has locked.
  void readLocked(long offset, MemorySegment pages) throws IOException {
    disk.read(offset, pages);
    if (!matches(offset, pages)) {
      readAgain(offset, pages);
    }
  }

  private void readPages(long offset, MemorySegment pages, PageChecksums.PageReader reader)
      throws IOException {
    reader.read(offset, pages);
    if (!matches(offset, pages)) {
      try (var _ = lock(offset, offset + pages.byteSize())) {
        readAgain(offset, pages);
      }
    }
  }

  private void readAgain(long offset, MemorySegment pages) throws IOException {
    disk.readUncached(offset, pages);
    var stored = table.get(offset, pagesIn(pages.byteSize()));
    var actual = PoolChecksums.of(pages);
    var corrupt =
        PageSet.of(offset, stored.length, i -> stored[i] != UNKNOWN && stored[i] != actual[i]);
    if (!corrupt.isEmpty()) {
      pages.fill((byte) 0);
      corrupt.forEachRun(errors::recordCorrupt);
      throw new CorruptDataException(corrupt.first());
    }
  }

  private void change(long begin, long end, PageChange change) throws IOException {
    table.requireWritable();
    checksums.intents.beginWrite(begin, end);
    try (var _ = lock(begin, end)) {
      change.apply();
    } finally {
      checksums.intents.endWrite(begin, end);
      changeListener.run();
    }
  }

  private void writePages(long offset, MemorySegment pages) throws IOException {
    var written = PoolChecksums.of(pages);
    try {
      disk.write(offset, pages);
    } catch (IOException | RuntimeException | Error e) {
      table.set(offset, new int[written.length]); // any part of it may have been written
      throw e;
    }
    table.set(offset, written);
  }
}
