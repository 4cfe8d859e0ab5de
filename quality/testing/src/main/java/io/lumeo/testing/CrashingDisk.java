package io.lumeo.testing;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.aio.IoCompletion;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.block.aio.IoResult;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/// An in-memory disk with a volatile cache, whose power can be cut at any operation.
///
/// Writes are visible immediately but durable only after a flush. [#crash] returns a possible state
/// after power loss: each unflushed write may be present, missing, torn at 512-byte sectors or
/// reordered. This is the worst disk that an engine must survive.
///
/// Disks that share a [SimulatedPowerSupply] lose power simultaneously. Copies and crashes are
/// cheap enough to test thousands.
///
/// Thread-safe; each operation is atomic.
public final class CrashingDisk implements BlockDevice {

  /// An unflushed write, or a zeroing if it has no bytes.
  private static final class Unflushed {
    private final long offset;
    private final long lengthBytes;
    private final byte @Nullable [] bytes;

    Unflushed(long offset, long lengthBytes, byte @Nullable [] bytes) {
      this.offset = offset;
      this.lengthBytes = lengthBytes;
      this.bytes = bytes;
    }

    void applyTo(DiskImage image, long from, long to) {
      if (bytes == null) {
        image.zero(from, to - from);
      } else {
        image.write(from, bytes, (int) (from - offset), (int) (to - from));
      }
    }

    void applyTo(DiskImage image) {
      applyTo(image, offset, offset + lengthBytes);
    }

    /// Applies the sectors selected by `chosen`, indexed within the write.
    void applySectors(DiskImage image, IntPredicate chosen) {
      long end = offset + lengthBytes;
      int number = 0;
      for (long at = offset; at < end; number++) {
        long next = Math.min((at / SECTOR_BYTES + 1) * SECTOR_BYTES, end);
        if (chosen.test(number)) {
          applyTo(image, at, next);
        }
        at = next;
      }
    }
  }

  private final SimulatedPowerSupply power;
  private final DiskImage durable;
  private final DiskImage current;
  private final List<Unflushed> unflushed = new ArrayList<>();
  private volatile long sizeBytes;
  private DiskFault fault = DiskFault.NONE;
  private boolean closed;
  private volatile boolean isAsynchronous;

  /// An empty disk with a power supply of its own, which never fails.
  public CrashingDisk(long sizeBytes) {
    this(sizeBytes, new SimulatedPowerSupply());
  }

  /// An empty disk on `power`.
  public CrashingDisk(long sizeBytes, SimulatedPowerSupply power) {
    this(new DiskImage(sizeBytes), sizeBytes, power);
  }

  private CrashingDisk(DiskImage durable, long sizeBytes, SimulatedPowerSupply power) {
    this.durable = durable;
    this.current = durable.copy();
    this.sizeBytes = sizeBytes;
    this.power = power;
  }

  /// Returns a random possible post-crash state, attached to `power`. This disk is unchanged, so
  /// one crash can be sampled repeatedly.
  public synchronized CrashingDisk crash(Random random, SimulatedPowerSupply power) {
    var survivor = durable.copy();
    switch (random.nextInt(6)) {
      case 0 -> {} // Nothing that was in the cache reached the disk.
      case 1 -> unflushed.forEach(write -> write.applyTo(survivor));
      case 2 -> applyPrefix(survivor, random);
      case 3 -> applyWholeWrites(survivor, random);
      default -> applySectorsInAnyOrder(survivor, random);
    }
    return new CrashingDisk(survivor, sizeBytes, power);
  }

  /// As [#crash(Random, SimulatedPowerSupply)], on a power supply that never fails.
  public CrashingDisk crash(Random random) {
    return crash(random, new SimulatedPowerSupply());
  }

  /// Applies a prefix of the writes in order, the last one only partially.
  private void applyPrefix(DiskImage image, Random random) {
    int last = random.nextInt(unflushed.size() + 1);
    unflushed.subList(0, last).forEach(write -> write.applyTo(image));
    if (last < unflushed.size()) {
      var torn = unflushed.get(last);
      int kept = random.nextInt((int) Math.min(torn.lengthBytes / SECTOR_BYTES + 1, 1 << 20));
      torn.applySectors(image, sector -> sector < kept);
    }
  }

  /// Applies a random subset of complete writes.
  private void applyWholeWrites(DiskImage image, Random random) {
    for (var write : unflushed) {
      if (random.nextBoolean()) {
        write.applyTo(image);
      }
    }
  }

  /// Gives each sector the data of any write that covered it, or of none. Writes are shuffled, so
  /// an earlier one may win.
  private void applySectorsInAnyOrder(DiskImage image, Random random) {
    var order = new ArrayList<>(unflushed);
    if (random.nextBoolean()) {
      Collections.shuffle(order, random);
    }
    double share = random.nextDouble();
    for (var write : order) {
      write.applySectors(image, _ -> random.nextDouble() < share);
    }
  }

  /// Returns a copy that includes unflushed writes, as after a clean shutdown.
  public synchronized CrashingDisk copy() {
    return new CrashingDisk(current.copy(), sizeBytes, new SimulatedPowerSupply());
  }

  /// Applies `fault` to all subsequent operations; [DiskFault#NONE] clears it.
  public synchronized void inject(DiskFault fault) {
    this.fault = fault;
  }

  /// Makes it take [submitted][#submit] requests, as a file with direct I/O does.
  public void enableAsynchronousIo() {
    isAsynchronous = true;
  }

  /// Returns the number of unflushed writes, discards and zeroings.
  public synchronized int unflushedCount() {
    return unflushed.size();
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    checkRange(offset, target.byteSize());
    meetFault(DiskFault.Operation.READ, offset, target.byteSize());
    synchronized (this) {
      checkOpen();
      power.check();
      current.read(offset, target);
    }
  }

  /// Reads a range without blocking. Behaves as if the whole disk were cached, unless a fault is
  /// set, which might block.
  @Override
  public synchronized boolean tryRead(long offset, MemorySegment target) throws IOException {
    checkRange(offset, target.byteSize());
    if (!fault.equals(DiskFault.NONE)) {
      return false;
    }
    read(offset, target);
    return true;
  }

  @Override
  public boolean hasBlockingWrites() {
    return isAsynchronous;
  }

  /// Transfers the data in one task of the queue and completes in another, so a queue that shuffles
  /// its tasks reorders both.
  @Override
  public void submit(
      IoQueue.Direction direction,
      long offset,
      MemorySegment buffer,
      IoQueue queue,
      IoCompletion done) {
    if (!isAsynchronous) {
      BlockDevice.super.submit(direction, offset, buffer, queue, done);
      return;
    }
    queue.execute(() -> {
      var result =
          IoResult.of(() -> {
            switch (direction) {
              case READ -> read(offset, buffer);
              case WRITE -> write(offset, buffer);
            }
            return true;
          });
      queue.execute(() -> done.complete(result));
    });
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    checkRange(offset, source.byteSize());
    meetFault(DiskFault.Operation.WRITE, offset, source.byteSize());
    log(new Unflushed(offset, source.byteSize(), source.toArray(ValueLayout.JAVA_BYTE)));
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    checkRange(offset, lengthBytes);
    meetFault(DiskFault.Operation.DISCARD, offset, lengthBytes);
    log(new Unflushed(offset, lengthBytes, null));
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    checkRange(offset, lengthBytes);
    meetFault(DiskFault.Operation.WRITE_ZEROES, offset, lengthBytes);
    log(new Unflushed(offset, lengthBytes, null));
  }

  private synchronized void log(Unflushed write) throws IOException {
    checkOpen();
    boolean cut = power.cutDuringNext();
    unflushed.add(write);
    write.applyTo(current);
    if (cut) {
      power.check();
    }
  }

  /// Accepts native memory, as a file does. The disk's own cache can still lose the write.
  @Override
  public boolean tryWriteUncached(long offset, MemorySegment source) throws IOException {
    if (source.isNative()) {
      write(offset, source);
    }
    return source.isNative();
  }

  @Override
  public void flush() throws IOException {
    meetFault(DiskFault.Operation.FLUSH, 0, 0);
    synchronized (this) {
      checkOpen();
      if (power.cutDuringNext()) {
        power.check();
      }
      unflushed.forEach(write -> write.applyTo(durable));
      unflushed.clear();
    }
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    checkRange(offset, lengthBytes);
    long end = offset + lengthBytes;
    for (long at = offset; at < end; ) {
      long next;
      boolean data;
      synchronized (this) {
        checkOpen();
        data = current.hasPageAt(at);
        next = at;
        do {
          next = DiskImage.endOfPageAt(next);
        } while (next < end && current.hasPageAt(next) == data);
      }
      next = Math.min(next, end);
      if (!visitor.extent(at, next - at, data ? ExtentState.DATA : ExtentState.HOLE)) {
        return;
      }
      at = next;
    }
  }

  /// Extends the disk. The new size is durable immediately.
  @Override
  public void extend(long newSizeBytes) throws IOException {
    meetFault(DiskFault.Operation.EXTEND, sizeBytes, newSizeBytes - sizeBytes);
    grow(newSizeBytes);
  }

  private synchronized void grow(long newSizeBytes) throws IOException {
    checkOpen();
    power.check();
    if (newSizeBytes < sizeBytes) {
      throw new StorageException.InvalidArgument(
          "a disk of %d bytes cannot shrink to %d".formatted(sizeBytes, newSizeBytes));
    }
    durable.resize(newSizeBytes);
    current.resize(newSizeBytes);
    sizeBytes = newSizeBytes;
  }

  /// Rejects further I/O. [#crash] and [#copy] still work.
  @Override
  public synchronized void close() {
    closed = true;
  }

  private void meetFault(DiskFault.Operation operation, long offset, long lengthBytes)
      throws IOException {
    DiskFault now;
    synchronized (this) {
      now = fault;
    }
    now.before(operation, offset, lengthBytes);
  }

  private void checkOpen() throws StorageException {
    if (closed) {
      throw new StorageException.Unavailable("the disk is closed; take a copy of it");
    }
  }
}
