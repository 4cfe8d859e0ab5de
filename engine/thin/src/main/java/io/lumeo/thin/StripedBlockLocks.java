package io.lumeo.thin;

import java.util.Arrays;
import java.util.concurrent.locks.StampedLock;
import java.util.function.IntPredicate;

/// Striped locks that keep mappings stable during I/O. All virtual blocks of a pool share a fixed
/// number of stripes.
///
/// I/O to a mapped block holds its stripe's read lock from the lookup until the transfer ends, so
/// the data block cannot be freed, unshared or snapshotted in between. Provisioning, unsharing and
/// discarding hold the write lock, so two concurrent first writes provision a block once. A
/// snapshot locks all stripes that its origin can use, so later writes go to new blocks.
///
/// **Lock order.** A thread holds one stripe, or acquires several in ascending order starting with
/// none. Stripes are always acquired before the pool's commit and metadata locks.
final class StripedBlockLocks {
  /// How many stripes the blocks of one device are spread over.
  static final int WINDOW = 64;

  private static final int WINDOWS = 16;

  private final StampedLock[] locks = new StampedLock[WINDOWS * WINDOW];

  StripedBlockLocks() {
    Arrays.setAll(locks, i -> new StampedLock());
  }

  /// The stripe of one virtual block.
  StampedLock of(ThinDeviceId device, long virtualBlock) {
    return locks[window(device) + (int) (virtualBlock & (WINDOW - 1))];
  }

  private static int window(ThinDeviceId device) {
    return ((device.value() * 0x9E3779B9) >>> 28) * WINDOW;
  }

  /// Locks the virtual blocks `[begin, end)` of a device, which are at most [#WINDOW].
  RangeGuard lockRange(ThinDeviceId device, long begin, long end, boolean exclusive) {
    int count = (int) (end - begin);
    int first = (int) (begin & (WINDOW - 1));
    int wrapped = Math.max(0, first + count - WINDOW);
    var guard = new RangeGuard(count);
    for (int i = 0; i < count; i++) {
      var stripe = locks[window(device) + (i < wrapped ? i : first + i - wrapped)];
      guard.stripes[i] = stripe;
      guard.stamps[i] = exclusive ? stripe.writeLock() : stripe.readLock();
    }
    return guard;
  }

  /// The locked stripes of a range.
  static final class RangeGuard implements AutoCloseable {
    private final StampedLock[] stripes;
    private final long[] stamps;

    private RangeGuard(int count) {
      stripes = new StampedLock[count];
      stamps = new long[count];
    }

    @Override
    public void close() {
      for (int i = 0; i < stripes.length; i++) {
        stripes[i].unlock(stamps[i]);
      }
    }
  }

  /// Blocks all I/O to the devices until [WriteGuard#close].
  WriteGuard lockDevices(Iterable<ThinDeviceId> devices) {
    boolean[] windows = new boolean[WINDOWS];
    devices.forEach(device -> windows[window(device) / WINDOW] = true);
    return new WriteGuard(stripe -> windows[stripe / WINDOW]);
  }

  /// Blocks all I/O to the pool.
  WriteGuard lockAll() {
    return new WriteGuard(_ -> true);
  }

  /// Blocks I/O to one virtual block of every device. Devices share a data block only at the same
  /// virtual block.
  WriteGuard lockBlock(long virtualBlock) {
    return new WriteGuard(stripe -> stripe % WINDOW == virtualBlock % WINDOW);
  }

  /// A set of write-locked stripes. Any thread may release it.
  final class WriteGuard implements AutoCloseable {
    private final long[] stamps = new long[locks.length];

    private WriteGuard(IntPredicate isWanted) {
      for (int i = 0; i < locks.length; i++) {
        if (isWanted.test(i)) {
          stamps[i] = locks[i].writeLock();
        }
      }
    }

    @Override
    public void close() {
      for (int i = 0; i < locks.length; i++) {
        if (stamps[i] != 0) {
          locks[i].unlockWrite(stamps[i]);
        }
      }
    }
  }
}
