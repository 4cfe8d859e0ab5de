package io.lumeo.thin.disk;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.DataFileDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.aio.IoCompletion;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.block.aio.IoResult;
import io.lumeo.block.stats.IoCounters;
import io.lumeo.block.stats.IoOperation;
import io.lumeo.block.stats.IoRecorder;
import io.lumeo.thin.disk.DiskErrorCounts.Operation;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.StampedLock;
import java.util.stream.Stream;

/// A pool's data, metadata or checksum device. All of the pool's I/O passes here, so that no error
/// goes unrecorded, and so that the device can be replaced while it is in use. Thread-safe.
public final class PoolDisk implements BlockDevice {
  private static final int GATES = 64;

  /// XFS needs a whole step free, even where the file has no holes.
  static final long RESERVE_STEP_BYTES = 16 << 20;

  private final DiskErrorLog errors;
  private final boolean isData;
  private final IoRecorder io = new IoRecorder();

  /// Each operation holds one in shared mode, so that [#replace] can wait for it. The last is for
  /// flushes: no write may queue behind a replacement that waits for one.
  private final List<StampedLock> gates =
      Stream.generate(StampedLock::new).limit(GATES + 1).toList();

  private volatile BlockDevice device;

  /// Keeps asynchronous requests from holding the gates without a break.
  private volatile boolean isReplacing;

  private interface DeviceCall<T> {
    T on(BlockDevice device) throws IOException;
  }

  private interface DeviceTransfer {
    void on(BlockDevice device, long offset, MemorySegment buffer) throws IOException;
  }

  private interface DeviceAction {
    void on(BlockDevice device) throws IOException;
  }

  /// Takes ownership of the device.
  ///
  /// @param isData whether the log's ranges refer to this device
  public PoolDisk(BlockDevice device, DiskErrorLog errors, boolean isData) {
    this.device = device;
    this.errors = errors;
    this.isData = isData;
  }

  /// Starts to repeat every change on an empty device, and takes ownership of that.
  public DiskMirror mirrorTo(BlockDevice target, MirrorTarget guard) {
    var mirror = new DiskMirror(this, device, target, guard);
    replace(mirror);
    return mirror;
  }

  /// The file that it reads now, unless it is simulated.
  public Optional<FileDevice> file() {
    var current = device;
    return switch (current instanceof DiskMirror mirror ? mirror.source() : current) {
      case FileDevice file -> Optional.of(file);
      case DataFileDevice data -> Optional.of(data.file());
      default -> Optional.empty();
    };
  }

  /// Returns the counters since the pool was opened. They omit [#tryRead], which never reaches the
  /// disk.
  public IoCounters ioCounters() {
    return io.counters();
  }

  @Override
  public long sizeBytes() {
    return device.sizeBytes();
  }

  @Override
  public boolean isReadOnly() {
    return device.isReadOnly();
  }

  @Override
  public boolean hasBlockingWrites() {
    return device.hasBlockingWrites();
  }

  @Override
  public boolean findsHolesQuickly() {
    return device.findsHolesQuickly();
  }

  /// Leaves out known bad ranges, since each failed read is slow and wears the disk.
  @Override
  public void prefetch(long offset, long lengthBytes) {
    if (!isBad(offset, lengthBytes)) {
      device.prefetch(offset, lengthBytes);
    }
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    requireReadable(offset, target.byteSize());
    io.measure(
        IoOperation.READ,
        target.byteSize(),
        () -> transfer(Operation.READ, offset, target, BlockDevice::read));
  }

  @Override
  public void readUncached(long offset, MemorySegment target) throws IOException {
    requireReadable(offset, target.byteSize());
    readMedium(offset, target);
  }

  /// Like [#readUncached], but also returns content that is known to be wrong.
  public void readMedium(long offset, MemorySegment target) throws IOException {
    io.measure(
        IoOperation.READ,
        target.byteSize(),
        () -> transfer(Operation.READ, offset, target, BlockDevice::readUncached));
    if (isBad(offset, target.byteSize())) {
      errors.markReadable(offset, offset + target.byteSize());
    }
  }

  @Override
  public boolean tryRead(long offset, MemorySegment target) throws IOException {
    return !isBad(offset, target.byteSize())
        && call(Operation.READ, offset, target.byteSize(), disk -> disk.tryRead(offset, target));
  }

  /// Declines known bad ranges. A failure is only counted; the blocking call finds its range.
  @Override
  public void submit(
      IoQueue.Direction direction,
      long offset,
      MemorySegment buffer,
      IoQueue queue,
      IoCompletion done) {
    var gate = gateOfThread();
    long stamp = isReplacing || isBad(offset, buffer.byteSize()) ? 0 : gate.tryReadLock();
    if (stamp == 0) {
      done.complete(IoResult.DECLINED);
      return;
    }
    boolean isRead = direction == IoQueue.Direction.READ;
    IoCompletion finish =
        result -> {
          gate.unlockRead(stamp);
          var cause = result.failure();
          if (cause != null && !(cause instanceof StorageException)) {
            errors.record(isRead ? Operation.READ : Operation.WRITE, cause, null);
          }
          done.complete(result);
        };
    var operation = isRead ? IoOperation.READ : IoOperation.WRITE;
    IoCompletion.passOn(
        it -> device.submit(direction, offset, buffer, queue, it),
        io.begin(operation, buffer.byteSize(), finish));
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    io.measure(
        IoOperation.WRITE,
        source.byteSize(),
        () -> transfer(Operation.WRITE, offset, source, BlockDevice::write));
    onOverwritten(offset, source.byteSize());
  }

  @Override
  public void writeThrough(long offset, MemorySegment source) throws IOException {
    overwrite(
        offset,
        source.byteSize(),
        disk ->
            io.measure(
                IoOperation.WRITE, source.byteSize(), () -> disk.writeThrough(offset, source)));
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    overwrite(offset, lengthBytes, disk -> disk.discard(offset, lengthBytes));
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    overwrite(offset, lengthBytes, disk -> disk.writeZeroes(offset, lengthBytes, mode));
  }

  /// Preallocates a range, and treats it as overwritten. A pool allocates only new data blocks,
  /// whose earlier content no longer matters.
  @Override
  public void allocate(long offset, long lengthBytes) throws IOException {
    overwrite(offset, lengthBytes, disk -> disk.allocate(offset, lengthBytes));
  }

  /// Preallocates all holes of a file, without changing its content. Does nothing on a block
  /// device.
  ///
  /// @throws IOException if the file system lacks the space, or cannot preallocate
  public void reserveAll() throws IOException {
    run(Operation.WRITE, 0, 0, disk -> reserveAll(disk));
  }

  /// Preallocates a file that no pool has open, as [#reserveAll()] does.
  ///
  /// @throws IOException if the file system lacks the space, or cannot preallocate
  public static void reserveAll(BlockDevice file) throws IOException {
    long sizeBytes = file.sizeBytes();
    requireSpaceToReserve(file, sizeBytes);
    for (long at = 0; at < sizeBytes; at += RESERVE_STEP_BYTES) {
      file.allocate(at, Math.min(RESERVE_STEP_BYTES, sizeBytes - at));
    }
    if (file.hostSpace().filter(space -> space.allocatedBytes() < sizeBytes).isPresent()) {
      throw new StorageException.Unsupported(
          "cannot reserve the pool's space: its file system does not preallocate; use ext4, XFS or Btrfs");
    }
  }

  /// Checks that a file of this size can be preallocated. A failed attempt would leave the disk
  /// full.
  ///
  /// @throws StorageException.OutOfSpace if it cannot
  public static void requireSpaceToReserve(BlockDevice file, long sizeBytes) throws IOException {
    var space = file.hostSpace().orElse(null);
    if (space != null && sizeBytes - space.allocatedBytes() > space.freeBytes()) {
      throw new StorageException.OutOfSpace(
          "cannot reserve %d MiB more for the pool's data: its disk has only %d MiB free; free space there, or use a smaller pool"
              .formatted(
                  Math.ceilDiv(sizeBytes - space.allocatedBytes(), 1 << 20),
                  space.freeBytes() >> 20));
    }
  }

  @Override
  public void startWriteback() {
    device.startWriteback();
  }

  /// Flushes the device. A lack of space counts as a disk error here: the kernel has dropped the
  /// writes, so waiting would not help.
  @Override
  public void flush() throws IOException {
    run(
        Operation.FLUSH,
        0,
        0,
        disk -> {
          try {
            io.measure(IoOperation.FLUSH, 0, disk::flush);
          } catch (StorageException.OutOfSpace e) {
            throw new IOException(e.getMessage(), e);
          }
        });
  }

  @Override
  public void extend(long newSizeBytes) throws IOException {
    run(Operation.WRITE, 0, 0, disk -> disk.extend(newSizeBytes));
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    run(Operation.READ, 0, 0, disk -> disk.extents(offset, lengthBytes, visitor));
  }

  @Override
  public Optional<HostSpace> hostSpace() throws IOException {
    return call(Operation.READ, 0, 0, BlockDevice::hostSpace);
  }

  @Override
  public void close() throws IOException {
    device.close();
  }

  /// Returns when no operation uses the previous device.
  void replace(BlockDevice next) {
    device = next;
    isReplacing = true;
    gates.forEach(gate -> gate.unlockWrite(gate.writeLock()));
    isReplacing = false;
  }

  void recordUncopied(long begin, long end, IOException failure) {
    errors.record(
        Operation.READ, failure, isData ? new BadRange(begin, end, BadRange.State.UNCOPIED) : null);
  }

  void recordCopied(long offset, long lengthBytes) {
    if (isBad(offset, lengthBytes)) {
      errors.markCopied(offset, offset + lengthBytes);
    }
  }

  private void overwrite(long offset, long lengthBytes, DeviceAction action) throws IOException {
    run(Operation.WRITE, offset, lengthBytes, action);
    onOverwritten(offset, lengthBytes);
  }

  private void onOverwritten(long offset, long lengthBytes) throws IOException {
    if (isBad(offset, lengthBytes)) {
      flush(); // or a power failure would leave zeroes that count as good
      errors.markGood(offset, offset + lengthBytes);
    }
  }

  private boolean isBad(long offset, long lengthBytes) {
    return isData && !errors.rangesIn(offset, offset + lengthBytes).isEmpty();
  }

  private void requireReadable(long offset, long lengthBytes) throws IOException {
    var bad = isData ? errors.firstFailingReads(offset, offset + lengthBytes).orElse(null) : null;
    if (bad != null && bad.state() == BadRange.State.CORRUPT) {
      throw new CorruptDataException(bad.begin());
    }
    if (bad != null) {
      throw new IOException(
          "cannot read the pool's data at %d+%d: it was unreadable when the pool was moved"
              .formatted(offset, lengthBytes));
    }
  }

  /// Repeats a failed transfer of several data blocks one block at a time, so that no healthy block
  /// is recorded as bad.
  private void transfer(
      Operation operation, long offset, MemorySegment buffer, DeviceTransfer transfer)
      throws IOException {
    long blockBytes = errors.blockBytes();
    long end = offset + buffer.byteSize();
    if (!isData || offset % blockBytes + buffer.byteSize() <= blockBytes) {
      run(operation, offset, buffer.byteSize(), disk -> transfer.on(disk, offset, buffer));
      return;
    }
    try {
      callUnrecorded(
          operation,
          disk -> {
            transfer.on(disk, offset, buffer);
            return true;
          });
    } catch (StorageException | InterruptedIOException notTheMedium) {
      throw notTheMedium;
    } catch (IOException failure) {
      for (long at = offset; at < end; at += blockBytes - at % blockBytes) {
        long length = Math.min(end - at, blockBytes - at % blockBytes);
        transfer(operation, at, buffer.asSlice(at - offset, length), transfer);
      }
      errors.record(operation, failure, null); // it was transient
    }
  }

  private void run(Operation operation, long offset, long lengthBytes, DeviceAction action)
      throws IOException {
    call(
        operation,
        offset,
        lengthBytes,
        disk -> {
          action.on(disk);
          return true;
        });
  }

  private <T> T call(Operation operation, long offset, long lengthBytes, DeviceCall<T> call)
      throws IOException {
    try {
      return callUnrecorded(operation, call);
    } catch (StorageException | InterruptedIOException notTheMedium) {
      throw notTheMedium;
    } catch (IOException failure) {
      errors.record(
          operation,
          failure,
          isData && lengthBytes > 0
              ? new BadRange(offset, offset + lengthBytes, BadRange.State.FAILED)
              : null);
      throw failure;
    }
  }

  private <T> T callUnrecorded(Operation operation, DeviceCall<T> call) throws IOException {
    var gate = operation == Operation.FLUSH ? gates.getLast() : gateOfThread();
    long stamp = gate.readLock();
    try {
      return call.on(device);
    } finally {
      gate.unlockRead(stamp);
    }
  }

  private StampedLock gateOfThread() {
    return gates.get((int) (Thread.currentThread().threadId() % GATES));
  }
}
