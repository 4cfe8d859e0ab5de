package io.lumeo.thin.disk;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.RangeLock;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.thin.disk.MirrorTarget.Deadline;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Optional;

/// Copies a [PoolDisk] while it is in use, as `pvmove` does. Every change goes to both devices, so
/// a region is copied once however much is written, and switching needs no pause.
///
/// [MirrorTarget] keeps errors and hangs of the target from the clients. Thread-safe.
public final class DiskMirror implements BlockDevice {
  /// The most that is copied or changed under one lock.
  public static final int REGION_BYTES = 4 << 20;

  private static final int PAGE_BYTES = 4096;

  /// The most that one call transfers, so that a slow target shows its progress.
  private static final int TRANSFER_BYTES = 1 << 20;

  private final PoolDisk disk;
  private final BlockDevice source;
  private final BlockDevice target;
  private final RangeLock ranges = new RangeLock();
  private final MirrorTarget guard;
  private final Object extensionLock = new Object();

  /// Until the switch is near, a crash abandons the copy, so clients need not wait for its flushes.
  private volatile boolean flushesTarget;

  private interface RangeChange {
    void apply(long offset, long lengthBytes) throws IOException;
  }

  DiskMirror(PoolDisk disk, BlockDevice source, BlockDevice target, MirrorTarget guard) {
    this.guard = guard;
    this.disk = disk;
    this.source = source;
    this.target = target;
  }

  /// Copies a range within one region, and verifies it by reading the target's medium.
  ///
  /// @param buffer of two regions, in an arena that is closed [after abandoned
  ///   calls][MirrorTarget#afterAbandonedCalls]
  /// @return the bytes that are unreadable, which are recorded in the disk's error log
  public long copy(long offset, long lengthBytes, MemorySegment buffer) throws IOException {
    guard.requireHealthy();
    matchSize();
    return tryCopy(offset, lengthBytes, buffer, true)
        ? 0
        : copyPages(offset, lengthBytes, buffer, true);
  }

  /// Tries again to copy an unreadable range, without the page cache, whose pages may be larger
  /// than the damage.
  ///
  /// @param buffer as for [#copy]
  public void retry(long offset, long lengthBytes, MemorySegment buffer) throws IOException {
    copyPages(offset, lengthBytes, buffer, false);
  }

  /// Preallocates the whole target, in steps between which clients can write to it.
  ///
  /// @throws IOException if the target fails or lacks the space
  public void preallocateTarget() throws IOException {
    matchSize();
    long sizeBytes = target.sizeBytes();
    for (long at = 0; at < sizeBytes; at += PoolDisk.RESERVE_STEP_BYTES) {
      long offset = at;
      long length = Math.min(PoolDisk.RESERVE_STEP_BYTES, sizeBytes - at);
      guard.run(Deadline.SYNC, () -> target.allocate(offset, length));
    }
  }

  /// Makes the copy durable. From now on every flush goes to both devices, so that either can
  /// become the pool's.
  public void sync() throws IOException {
    guard.requireHealthy();
    guard.run(Deadline.BULK, target::flush); // so that no client waits for the backlog
    flushesTarget = true;
    matchSize();
    guard.run(Deadline.BULK, target::flush);
  }

  /// Leaves one of the devices to the disk, and closes the other.
  ///
  /// @throws IOException if closing fails
  public void end(boolean usesTarget) throws IOException {
    disk.replace(usesTarget ? target : source);
    if (usesTarget) {
      source.close();
    } else {
      guard.close(target::close);
    }
  }

  /// Whether this copies `other`.
  public boolean isOf(PoolDisk other) {
    return disk.equals(other);
  }

  BlockDevice source() {
    return source;
  }

  @Override
  public long sizeBytes() {
    return source.sizeBytes();
  }

  @Override
  public boolean hasBlockingWrites() {
    return source.hasBlockingWrites();
  }

  @Override
  public boolean findsHolesQuickly() {
    return source.findsHolesQuickly();
  }

  @Override
  public void prefetch(long offset, long lengthBytes) {
    source.prefetch(offset, lengthBytes);
  }

  @Override
  public void read(long offset, MemorySegment into) throws IOException {
    source.read(offset, into);
  }

  @Override
  public void readUncached(long offset, MemorySegment into) throws IOException {
    source.readUncached(offset, into);
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    source.extents(offset, lengthBytes, visitor);
  }

  @Override
  public Optional<HostSpace> hostSpace() throws IOException {
    return source.hostSpace();
  }

  @Override
  public void write(long offset, MemorySegment data) throws IOException {
    onBoth(
        offset,
        data.byteSize(),
        (at, length) -> source.write(at, data.asSlice(at - offset, length)),
        (at, length) -> writeCopy(at, data.asSlice(at - offset, length)));
  }

  /// Zeroes the range, by punching a hole where possible. The pool does not zero a new block that
  /// is a hole in the source, so the target must read as zeroes even if it cannot punch holes.
  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    writeZeroes(offset, lengthBytes, WriteZeroesMode.MAY_PUNCH);
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    onBoth(
        offset,
        lengthBytes,
        (at, length) -> source.writeZeroes(at, length, mode),
        (at, length) -> guard.run(Deadline.WRITE, () -> target.writeZeroes(at, length, mode)));
  }

  @Override
  public void allocate(long offset, long lengthBytes) throws IOException {
    onBoth(
        offset,
        lengthBytes,
        source::allocate,
        (at, length) -> guard.run(Deadline.WRITE, () -> target.allocate(at, length)));
  }

  @Override
  public void extend(long newSizeBytes) throws IOException {
    source.extend(newSizeBytes);
    flushTarget();
  }

  @Override
  public void flush() throws IOException {
    source.flush();
    flushTarget();
  }

  @Override
  public void close() throws IOException {
    try (source) {
      guard.close(target::close);
    }
  }

  /// Each failed read is slow and wears the disk, so bisection would cost more. Clients can write
  /// between two pages.
  private long copyPages(long offset, long lengthBytes, MemorySegment buffer, boolean cached)
      throws IOException {
    long lostBytes = 0;
    for (long at = offset; at < offset + lengthBytes; ) {
      long length = Math.min(PAGE_BYTES - at % PAGE_BYTES, offset + lengthBytes - at);
      lostBytes += tryCopy(at, length, buffer, cached) ? 0 : length;
      at += length;
    }
    return lostBytes;
  }

  /// Returns false if the source is unreadable.
  private boolean tryCopy(long offset, long lengthBytes, MemorySegment buffer, boolean cached)
      throws IOException {
    var data = buffer.asSlice(0, lengthBytes);
    try (var _ = ranges.lock(offset, offset + lengthBytes)) {
      try {
        if (cached) {
          source.prefetch(offset, lengthBytes);
          source.read(offset, data);
        } else {
          source.readUncached(offset, data);
        }
      } catch (StorageException unusable) {
        throw unusable;
      } catch (IOException unreadable) {
        if (lengthBytes <= PAGE_BYTES) {
          disk.recordUncopied(offset, offset + lengthBytes, unreadable);
        }
        return false;
      }
      writeVerified(offset, data, buffer.asSlice(REGION_BYTES, lengthBytes));
      disk.recordCopied(offset, lengthBytes);
      return true;
    }
  }

  private void writeVerified(long offset, MemorySegment data, MemorySegment stored)
      throws IOException {
    for (long done = 0; done < data.byteSize(); done += TRANSFER_BYTES) {
      long at = offset + done;
      var piece = data.asSlice(done, Math.min(TRANSFER_BYTES, data.byteSize() - done));
      var readBack = stored.asSlice(done, piece.byteSize());
      guard.run(
          Deadline.SYNC,
          () -> {
            target.write(at, piece);
            target.readUncached(at, readBack);
          });
    }
    if (data.mismatch(stored) >= 0) {
      throw new StorageException.Damaged(
          "the new disk returned other data than was written at byte %d; use another disk"
              .formatted(offset + data.mismatch(stored)));
    }
  }

  private void onBoth(long offset, long lengthBytes, RangeChange onSource, RangeChange onTarget)
      throws IOException {
    for (long done = 0; done < lengthBytes; ) {
      long at = offset + done;
      long length = Math.min(lengthBytes - done, REGION_BYTES - at % REGION_BYTES);
      try (var _ = ranges.lock(at, at + length)) {
        onSource.apply(at, length);
        guard.repeat(() -> {
          matchSize();
          onTarget.apply(at, length);
        });
      }
      done += length;
    }
  }

  /// An abandoned write must not read the client's buffer.
  private void writeCopy(long offset, MemorySegment data) throws IOException {
    for (long done = 0; done < data.byteSize(); done += TRANSFER_BYTES) {
      long at = offset + done;
      var piece = data.asSlice(done, Math.min(TRANSFER_BYTES, data.byteSize() - done));
      var copy = MemorySegment.ofArray(piece.toArray(ValueLayout.JAVA_BYTE));
      guard.run(Deadline.WRITE, () -> target.write(at, copy));
    }
  }

  private void flushTarget() throws IOException {
    if (flushesTarget) {
      guard.repeat(() -> {
        matchSize();
        guard.run(Deadline.SYNC, target::flush);
      });
    }
  }

  private void matchSize() throws IOException {
    if (target.sizeBytes() < source.sizeBytes()) {
      guard.run(
          Deadline.SYNC,
          () -> {
            synchronized (extensionLock) {
              target.extend(source.sizeBytes());
            }
          });
    }
  }
}
